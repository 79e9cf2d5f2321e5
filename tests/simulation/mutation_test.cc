// SPDX-License-Identifier: Apache-2.0
// Goal: the simulator finds bugs. Method: each mutant, a known bug built in behind CHRONIK_MUTANT, is switched on and
// has to be found; with none switched on the same seeds find nothing. Prints for each what found it, and when.
// By default a seed that is known to find the mutant runs first, and a search follows only if it no longer does. With
// CHRONIK_TEST_LONG or CHRONIK_SIM_SEED=<first> each mutant has to be found within its number of seeds.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "tests/simulation/campaign.h"
#include "tests/simulation/mutants.h"

namespace chronik::sim {
namespace {

constexpr unsigned kJobs = 2;
constexpr std::chrono::minutes kWallTime(60);

class EachMutant : public testing::TestWithParam<Mutant> {};

uint64_t FirstSeed() {
  const char* const text = std::getenv("CHRONIK_SIM_SEED");
  return text == nullptr ? 1 : std::strtoull(text, nullptr, 10);
}

bool FullSearch() { return std::getenv("CHRONIK_TEST_LONG") != nullptr || std::getenv("CHRONIK_SIM_SEED") != nullptr; }

CampaignResult Search(const Mutant& mutant) {
  const RunOptions options = OptionsOf(mutant.scenario);
  if (FullSearch()) return RunCampaign(options, FirstSeed(), FirstSeed() + mutant.seeds - 1, kJobs, kWallTime);
  CampaignResult known = RunCampaign(options, mutant.known_seed, mutant.known_seed, 1, kWallTime);
  if (known.failed) return known;
  std::printf("known_seed %llu in mutants.cc is stale; searching\n",
              static_cast<unsigned long long>(mutant.known_seed));
  // Every change of the product deals the seeds again, so the limit is far beyond what a search usually takes.
  return RunCampaign(options, 1, 10 * mutant.seeds, 1, kWallTime);
}

// Shows that the seed failed because of the mutant. Runs once for each scenario and seed.
void ExpectTrueProgramPasses(std::string_view scenario, uint64_t seed) {
  static std::set<std::pair<std::string_view, uint64_t>> checked;
  if (!checked.emplace(scenario, seed).second) return;
  RunOptions options = OptionsOf(scenario);
  options.seed = seed;
  EXPECT_EQ(RunApart(options), "") << scenario << ", seed " << seed << ", without a mutant";
}

TEST_P(EachMutant, IsFound) {
  const Mutant& mutant = GetParam();
  const uint64_t first = FirstSeed();
  SwitchOn(mutant.name);
  const CampaignResult result = Search(mutant);
  SwitchOn("");
  ASSERT_TRUE(result.failed) << result.seeds << " seeds find nothing";
  std::printf("found by seed %llu of %llu: %s\n", static_cast<unsigned long long>(result.failed_seed - first + 1),
              static_cast<unsigned long long>(mutant.seeds), result.violation.c_str());
  ExpectTrueProgramPasses(mutant.scenario, result.failed_seed);
}

INSTANTIATE_TEST_SUITE_P(Simulator, EachMutant, testing::ValuesIn(Mutants().begin(), Mutants().end()),
                         [](const auto& mutant) { return std::string(mutant.param.name); });

TEST(MutationTest, FindsNothingInTheTrueProgram) {
  if (!FullSearch()) GTEST_SKIP() << "only with CHRONIK_TEST_LONG; IsFound checks the seeds that it uses";
  const uint64_t first = FirstSeed();
  for (const Scenario& scenario : Scenarios()) {
    uint64_t seeds = 0;
    for (const Mutant& mutant : Mutants()) {
      if (mutant.scenario == scenario.name) seeds = std::max(seeds, mutant.seeds);
    }
    const CampaignResult result = RunCampaign(OptionsOf(scenario.name), first, first + seeds - 1, kJobs, kWallTime);
    EXPECT_FALSE(result.failed) << scenario.name << ", seed " << result.failed_seed << ": " << result.violation;
    EXPECT_EQ(result.seeds, seeds) << scenario.name;
  }
}

// A mutant that nobody looks for, or that stands nowhere, would prove nothing.
TEST(MutationTest, EveryMutantOfTheSourcesIsLookedFor) {
  const char* const source = std::getenv("CHRONIK_SOURCE");
  ASSERT_NE(source, nullptr) << "run by ctest, or set CHRONIK_SOURCE";
  static const std::regex kUse("CHRONIK_MUTANT\\((\\w+)\\)");
  std::set<std::string> written;
  for (const char* folder : {"features", "kernel", "plugins"}) {
    for (const auto& file : std::filesystem::recursive_directory_iterator(std::filesystem::path(source) / folder)) {
      const auto ending = file.path().extension();
      if (file.path().filename() == "mutation.h" || (ending != ".cc" && ending != ".h")) continue;
      std::stringstream text;
      text << std::ifstream(file.path()).rdbuf();
      const std::string all = text.str();
      for (std::sregex_iterator use(all.begin(), all.end(), kUse), end; use != end; ++use) written.insert((*use)[1]);
    }
  }
  std::set<std::string> known;
  for (const Mutant& mutant : Mutants()) known.insert(std::string(mutant.name));
  // The simulator has no Kafka API; the nemesis looks for such bugs in real brokers.
  std::stringstream planted;
  planted << std::ifstream(std::filesystem::path(source) / "tests/histories/planted_bugs_test.py").rdbuf();
  for (const std::string& name : written) {
    if (planted.view().find('"' + name + '"') != std::string_view::npos) known.insert(name);
  }
  EXPECT_EQ(written, known);
}

}  // namespace
}  // namespace chronik::sim
