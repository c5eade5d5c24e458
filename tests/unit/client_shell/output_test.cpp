#include "client/program/shell/output/output.h"

#include <catch2/catch.hpp>

#include "client/program/shell/output/json_forms.h"

namespace paddock::client::shell {
namespace {

// What is printed in one form.
struct Printed {
  explicit Printed(Format format, bool colours = false)
      : out(format, colours, [this](std::string_view bytes) { text += bytes; }) {}
  std::string text;
  Output out;
};

}  // namespace

TEST_CASE("a result is told as text, as a document or as a table") {
  const Json document = {{"path", "/a"}, {"bytes", 5}};
  Printed plain(Format::plain);
  plain.out.show("five bytes", document);
  CHECK(plain.text == "five bytes\n");
  Printed json(Format::json);
  json.out.show("five bytes", document);
  CHECK(json.text == "{\"path\":\"/a\",\"bytes\":5}\n");
  Printed table(Format::table);
  table.out.show("five bytes", document);
  CHECK(table.text == "path   /a\nbytes  5\n");
}

TEST_CASE("rows of a table wait for each other, rows of JSON do not") {
  for (const Format format : {Format::json, Format::table}) {
    Printed printed(format);
    printed.out.row("", {{"path", "/a"}, {"bytes", 5}});
    printed.out.row("", {{"path", "/longer"}, {"bytes", 12345}});
    if (format == Format::json) {
      CHECK(printed.text == "{\"path\":\"/a\",\"bytes\":5}\n{\"path\":\"/longer\",\"bytes\":12345}\n");
    } else {
      CHECK(printed.text.empty());
      printed.out.flush();
      CHECK(printed.text == "PATH     BYTES\n/a           5\n/longer  12345\n");
    }
  }
}

TEST_CASE("a table has all columns, keeps to one line a row and counts characters") {
  CHECK(table_text({{{"a", "ä"}}, {{"b", "x\ny"}}}) == "A  B\nä\n   x\\ny");
  CHECK(table_text({}).empty());
  CHECK(cell_text({"a", 1, nullptr}) == "a,1,");
  CHECK(document_text({"a", "b"}) == "a\nb");
}

TEST_CASE("a list within a result is a table behind it") {
  CHECK(document_text(
            {{"version", "0"}, {"servers", {{{"id", 1}, {"role", "x"}}, {{"id", 22}, {"role", "y"}}}}}) ==
        "version  0\n\nservers:\nID  ROLE\n 1  x\n22  y");
  CHECK(document_text({{"servers", Json::array()}}) == "servers  ");
}

TEST_CASE("bytes that are no text do not break JSON") {
  Printed json(Format::json);
  json.out.show("", {{"path", "\xff"}});
  CHECK(json.text == "{\"path\":\"\xef\xbf\xbd\"}\n");
  Json object = Json::object();
  put_data(object, "\xff\x00", false);
  CHECK(object.dump() == R"({"base64":"/w=="})");
  object = Json::object();
  put_data(object, "caf\xc3\xa9", false);
  CHECK(object["data"] == "caf\xc3\xa9");
  object = Json::object();
  put_data(object, "", true);
  CHECK(object["data"].is_null());
}

TEST_CASE("colours are for terminals, and never part of JSON") {
  const auto printed = [](Format format, bool colours) {
    std::string text;
    Output(format, colours, [&](std::string_view bytes) { text += bytes; }).raw("xy", {"red", 1});
    return text;
  };
  CHECK(printed(Format::plain, true) == "\033[31mx\033[0my");
  CHECK(printed(Format::plain, false) == "xy");
  CHECK(printed(Format::json, true) == "xy");
}

TEST_CASE("control characters are escaped in every encoding, and other text is not") {
  CHECK(escape_controls("\033[2J\a\b\rx\x7f") == R"(\x1b[2J\x07\x08\x0dx\u007f)");
  CHECK(escape_controls("\xc2\x9b \x9b \xe0\x80\x9b \xe2\033") == "\\u009b \\x9b \xe0\\x80\\x9b \xe2\\x1b");
  const std::string text = "a\tb\r\n\\ \xc3\x9b \xe2\x94\x94 \xf0\x9f\x90\x8e \xe4\n";
  CHECK(escape_controls(text) == text);
}

}  // namespace paddock::client::shell
