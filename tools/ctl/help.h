// SPDX-License-Identifier: Apache-2.0
// The examples in the help of the commands, and the command `help`.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/line.h"

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's
class App;
}

namespace chronik::ctl {

// Each example is a line for a shell, and goes to the command whose name follows "chronikctl" in it.
// tests/cli/help_examples_test.py runs them all, and fails for a command that has none.
void AddExamples(CLI::App* app, std::initializer_list<std::string_view> examples);
// The examples of the commands that belong to no feature.
void AddCoreExamples(CLI::App* app);
std::vector<std::string> ExamplesOf(const CLI::App& command);

// Takes the parser's notation out of the help of this command and of those below it.
void SimplifyHelp(CLI::App* command);
void AddHelp(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
