// SPDX-License-Identifier: Apache-2.0
// An instance of a plugin with <chronik/validator.h>. A verdict that breaks the contract counts as undecided.
#pragma once

#include <memory>
#include <utility>

#include "features/validators/validator.h"
#include "kernel/host/plugin_instance.h"

namespace chronik::validators {

class PluginValidator final : public Validator {
 public:
  // `instance` has started.
  explicit PluginValidator(std::unique_ptr<host::PluginInstance> instance)
      : instance_(std::move(instance)), table_(*instance_->plugin().validator()) {}

  Judgement Judge(std::string_view topic, std::string_view argument, records::RecordIterator& records) override;
  Status CheckArgument(std::string_view argument) override;
  std::string Trouble() override;

 private:
  std::string Failure() const;

  const std::unique_ptr<host::PluginInstance> instance_;
  const chr_validator table_;
};

}  // namespace chronik::validators
