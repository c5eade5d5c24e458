// Runs a fuzz target over a folder of inputs, each as it is and in spoiled variants: what CI has of fuzzing,
// with any compiler. The variants are the same in every run.
// With --measure, it runs standard input once, and prints the verdicts and the cost (large_inputs.py).
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/fuzz/fuzz_target.h"
#include "tests/support/records/generate.h"

namespace {

constexpr int kVariants = 200;

volatile std::sig_atomic_t current_variant = -1;

// The input's name is printed already; -1 is the input itself.
void tell_where(int) {
  std::fprintf(stderr, "variant %d\n", static_cast<int>(current_variant));
}

void run(const std::string& input) {
  // A buffer of the exact size on the heap, so that a sanitizer sees one byte too far.
  const std::vector<uint8_t> bytes(input.begin(), input.end());
  LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
}

void replay(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string input{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  current_variant = -1;
  run(input);
  paddock::Random random(input.size());
  for (int variant = 0; variant < kVariants; ++variant) {
    current_variant = variant;
    run(paddock::tests::spoiled(random, input));
  }
}

int measure() {
  std::string input;
  std::vector<char> block(1 << 16);
  while (const size_t size = std::fread(block.data(), 1, block.size(), stdin)) input.append(block.data(), size);
  paddock::fuzz::verdicts = stdout;
  const std::clock_t start = std::clock();
  run(input);
  const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  // The peak that getrusage() reports includes the parent's memory at the fork.
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != "VmHWM:") {
  }
  status >> word;
  std::printf("%f %s", seconds, word.c_str());
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--measure") return measure();
  std::signal(SIGABRT, tell_where);
  if (argc != 2) {
    std::fprintf(stderr, "usage: %s FOLDER | --measure\n", argv[0]);
    return 2;
  }
  std::vector<std::filesystem::path> inputs;
  for (const auto& entry : std::filesystem::directory_iterator(argv[1])) inputs.push_back(entry.path());
  std::sort(inputs.begin(), inputs.end());
  for (const auto& input : inputs) {
    std::printf("%s\n", input.c_str());
    std::fflush(stdout);
    replay(input);
  }
  return inputs.empty() ? 1 : 0;
}
