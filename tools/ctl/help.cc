// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/help.h"

#include <format>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <vector>

#include "kernel/config/nearest.h"
#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {
namespace {

std::vector<CLI::App*> ChildrenOf(CLI::App* command) {
  return command->get_subcommands([](const CLI::App* child) { return !child->get_group().empty(); });
}

CLI::App* CommandOfExample(CLI::App* app, std::string_view example) {
  std::istringstream words{std::string(example.substr(example.find("chronikctl ")))};
  std::string word;
  words >> word;
  CLI::App* command = app;
  while (!ChildrenOf(command).empty()) {
    if (!(words >> word)) throw std::logic_error("the example names no command: " + std::string(example));
    command = command->get_subcommand(word);
  }
  return command;
}

// CLI11 prints the checks of a value after its name, as in NODE:INT in [1 - 2147483647]. A set of choices is worth it.
void HideChecks(CLI::Option* option) try {
  for (int i = 0;; ++i) {
    CLI::Validator* const check = option->get_validator(i);
    if (!check->get_description().starts_with('{')) check->description("");
  }
} catch (const CLI::OptionNotFound&) {
  return;  // CLI11 has no other way to count them
}

int PrintHelp(CLI::App* app, const std::vector<std::string>& words) {
  CLI::App* command = app;
  std::string parents;
  for (const std::string& word : words) {
    std::vector<std::string> names;
    for (const CLI::App* child : ChildrenOf(command)) names.push_back(child->get_name());
    if (std::ranges::count(names, word) == 0)
      throw Failure(kUsage, std::format("unknown command '{}'{}", word, config::Suggestion(word, names)));
    parents += (parents.empty() ? "" : " ") + command->get_name();
    command = command->get_subcommand(word);
  }
  app->clear();  // otherwise CLI11 prints the help of the command that it has parsed
  std::cout << command->help(parents);
  return kOk;
}

}  // namespace

void AddExamples(CLI::App* app, std::initializer_list<std::string_view> examples) {
  for (const std::string_view example : examples) {
    CLI::App* const command = CommandOfExample(app, example);
    const std::string earlier = command->get_footer();
    command->footer((earlier.empty() ? "Examples:" : earlier) + "\n  " + std::string(example));
  }
}

std::vector<std::string> ExamplesOf(const CLI::App& command) {
  std::istringstream footer(command.get_footer());
  std::vector<std::string> examples;
  std::string line;
  std::getline(footer, line);  // the heading
  while (std::getline(footer >> std::ws, line)) examples.push_back(line);
  return examples;
}

void SimplifyHelp(CLI::App* command) {
  for (CLI::Option* const option : command->get_options()) HideChecks(option);
  for (CLI::App* const child : ChildrenOf(command)) SimplifyHelp(child);
}

void AddHelp(CLI::App* app, const LinePtr& line) {
  const auto words = std::make_shared<std::vector<std::string>>();
  PlainCommand(app, "help", "Explains a command, or lists them", line,
               [app, words](Line&) { return PrintHelp(app, *words); })
      ->prefix_command()
      ->add_option("command", *words, "The words of the command")
      ->type_name("WORD");
}

}  // namespace chronik::ctl
