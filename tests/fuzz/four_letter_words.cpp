// What a connection may begin with: a word of four letters, and what comes behind it.
#include "server/admin/four_letter_words.h"

#include "server/admin/cluster_reports.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/support/views/fake_server_view.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 4) return 0;
  const std::string_view received = fuzz::text_of(data, size);
  admin::FakeServerView view;
  view.connection_list.resize(1);
  admin::FourLetterWords all({"*"}, false, "0", view);
  admin::FourLetterWords none({"none"}, false, "0", view);
  const bool answered = all.answer(received).has_value();
  fuzz::note(answered);
  const bool refused = none.answer(received).has_value();
  PADDOCK_CHECK(refused || !answered, "what is a word if it is allowed is none if it is not");
  // The same bytes as the admin request of another server.
  admin::report_for_peer(view, std::string(received))();
  return 0;
}
