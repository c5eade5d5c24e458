// The last part of each header that clang precompiles. clang instantiates the templates that these functions
// use once, and not again in every unit. Nothing calls the functions, so they produce no code.
#pragma once

#ifndef __clang_analyzer__  // clang-tidy reads the header as text, so it would gain nothing
namespace paddock_precompiled {

template <class Sequence>
void use_sequence(Sequence& items, typename Sequence::value_type item) {
  Sequence copy = items;
  copy.push_back(item);
  copy.push_back(std::move(item));
  copy.insert(copy.end(), items.begin(), items.end());
  copy.erase(copy.begin());
  copy.resize(items.size());
  copy.reserve(items.empty() ? 0 : 1);
  items = copy;
  items = Sequence(std::move(copy));
  items = {items.front(), items.back(), items[0]};
  items.clear();
}

template <class Value>
void use_optional(std::optional<Value>& optional, Value value) {
  std::optional<Value> copy = optional;
  optional = copy;
  optional = value;
  optional = std::nullopt;
  optional = std::optional<Value>(copy.value_or(value));
  optional = std::move(*copy);
}

template <class... Values>
void use_values(Values... values) {
  const auto use = []<class Value>(Value& value) {
    std::vector<Value> items;
    use_sequence(items, value);
    std::optional<Value> optional;
    use_optional(optional, value);
    std::set<Value> set{value};
    set.insert(value);
    set.erase(value);
    (void)fmt::format("{}", value);
  };
  (use(values), ...);
}

inline void use_standard_library(std::string text, std::string_view view, std::function<void()> callback) {
  use_values(text, view, int32_t{}, int64_t{}, uint64_t{});
  text = "" + text + "" + ' ' + text + std::string(view.substr(view.find(' ') + view.rfind(' ')));
  text = text.substr(text.find(' ') + text.find("")) + std::to_string(view.find(view));
  text.append(view).append(1, ' ').insert(0, "").erase(0, 1).assign(view).resize(0);
  std::map<std::string, std::string> map;
  map[text] = map.find(text)->second;
  map.emplace(text, text);
  map = std::map(map);
  callback = std::function(callback);
  (void)std::make_shared<const std::string>(std::move(text));
  (void)std::make_shared<bool>(true);
  (void)fmt::format_to(std::back_inserter(text), "{}", view);
}

#ifdef BOOST_ASIO_HPP
inline boost::asio::awaitable<void> use_asio(boost::asio::io_context& io) {
  const boost::asio::any_io_executor executor = io.get_executor();
  boost::asio::steady_timer timer(io);
  boost::asio::steady_timer other(executor);
  timer.expires_after(std::chrono::milliseconds(1));
  timer.cancel();
  boost::asio::ip::tcp::socket socket(executor);
  socket.close();
  co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  boost::asio::co_spawn(executor, use_asio(io), boost::asio::detached);
}
#endif

#ifdef NLOHMANN_JSON_VERSION_MAJOR
inline void use_json(const std::string& text) {
  nlohmann::ordered_json json = nlohmann::ordered_json::parse(text);
  json = {{"", text}, {"", int64_t{}}, {"", uint64_t{}}, {"", 0}, {"", true}, {"", 0.0}, {"", json}};
  json[""] = json.dump();
  json.push_back(json.at("").get<std::string>());
  json[text] = json.find("")->get<int64_t>();
}
#endif

}  // namespace paddock_precompiled
#endif
