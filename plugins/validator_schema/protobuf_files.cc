// SPDX-License-Identifier: Apache-2.0
#include "protobuf_files.h"

#include <chronik/sdk/base64.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <format>
#include <utility>

#include "protobuf_editions.h"
#include "protobuf_imports.h"

namespace chronik_validator_schema {
namespace {

struct FirstError : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  void AddError(int line, int /*column*/, const std::string& message) override {
    if (text.empty()) text = std::format("line {}: {}", line + 1, message);
  }
  void AddError(const std::string& /*file*/, const std::string& element, const pb::Message* /*descriptor*/,
                ErrorLocation /*location*/, const std::string& message) override {
    if (text.empty()) text = element + ": " + message;
  }

  std::string text;
};

// libprotobuf's parser recurses without a limit, and asserts on some malformed tokens.
void CheckTokens(const std::string& text) {
  FirstError error;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &error);
  for (size_t depth = 0; tokens.Next();) {
    if (tokens.current().text == "{" && ++depth > kNestingMax) throw BadSchema("it is nested too deeply");
    if (tokens.current().text == "}" && depth > 0) --depth;
  }
  if (!error.text.empty()) throw BadSchema(error.text);
}

// Karapace serves the reserved numbers and names of a message as one list, which libprotobuf's parser rejects.
std::string SplitMixedReservations(const std::string& text) {
  using Tokenizer = pb::io::Tokenizer;
  FirstError error;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  Tokenizer tokens(&stream, &error);
  std::string out;
  bool in_reserved = false;
  bool lists_names = false;
  while (tokens.Next()) {
    const Tokenizer::Token& token = tokens.current();
    const std::string& before = tokens.previous().text;
    const bool is_name = token.type == Tokenizer::TYPE_STRING;
    if (before == "reserved") in_reserved = is_name || token.type == Tokenizer::TYPE_INTEGER;
    if (in_reserved && before == "," && is_name != lists_names) out.replace(out.size() - 1, 1, "; reserved");
    if (before == "reserved" || before == ",") lists_names = is_name;
    if (token.text == ";") in_reserved = false;
    out.append(token.line - tokens.previous().line, '\n').append(" ").append(token.text);  // errors keep their line
  }
  return out;
}

// Options do not change which bytes are valid, and libprotobuf would parse their values without a limit on nesting.
void DropOptions(pb::Message& message, Maps maps) {
  auto* const type = dynamic_cast<pb::DescriptorProto*>(&message);
  const bool is_map_entry = maps == Maps::kMarked && type != nullptr && type->options().map_entry();
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->name() == "options" || field->name() == "source_code_info") {
      reflection.ClearField(&message, field);
    } else if (field->is_repeated() && field->message_type() != nullptr) {
      for (int i = 0; i < reflection.FieldSize(message, field); ++i)
        DropOptions(*reflection.MutableRepeatedMessage(&message, field, i), maps);
    }
  }
  if (is_map_entry) type->mutable_options()->set_map_entry(true);
  if (auto* enumeration = dynamic_cast<pb::EnumDescriptorProto*>(&message))
    enumeration->mutable_options()->set_allow_alias(true);
}

pb::FileDescriptorProto ParseText(const std::string& text) {
  CheckTokens(text);
  const std::optional<std::string> respelled = RespellEdition(text);
  const std::string source = SplitMixedReservations(respelled ? *respelled : text);
  FirstError error;
  pb::io::ArrayInputStream stream(source.data(), static_cast<int>(source.size()));
  pb::io::Tokenizer tokens(&stream, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  pb::FileDescriptorProto file;
  if (!parser.Parse(&tokens, &file)) throw BadSchema(error.text);
  if (respelled) file.set_syntax("editions");
  return file;
}

pb::FileDescriptorProto ParseProto(const std::string& name, const std::string& text, Maps maps) {
  pb::FileDescriptorProto file;
  if (const auto bytes = chronik::sdk::DecodeBase64(text)) {
    if (!file.ParseFromString(*bytes)) throw BadSchema("it is base64, but not of a FileDescriptorProto");
  } else {
    file = ParseText(text);
  }
  if (file.syntax() == "editions") LowerEdition(file);
  DropOptions(file, maps);
  file.set_name(name.empty() ? "(schema)" : name);
  return file;
}

const pb::FileDescriptor* BuildWithImports(const pb::FileDescriptorProto& file, pb::DescriptorPool& pool) {
  if (const pb::FileDescriptor* built = pool.FindFileByName(file.name())) return built;
  for (const std::string& name : file.dependency()) {
    if (pool.FindFileByName(name) != nullptr) continue;
    const pb::FileDescriptor* standard =
        name.starts_with("google/protobuf/") ? pb::DescriptorPool::generated_pool()->FindFileByName(name) : nullptr;
    if (standard != nullptr) {
      pb::FileDescriptorProto copy;
      standard->CopyTo(&copy);
      BuildWithImports(copy, pool);
    }
    if (const std::optional<std::string> text = CommonImport(name))
      BuildWithImports(ParseProto(name, *text, Maps::kPlain), pool);
  }
  FirstError error;
  const pb::FileDescriptor* built = pool.BuildFileCollectingErrors(file, &error);
  if (built == nullptr) throw BadSchema(error.text);
  return built;
}

}  // namespace

const pb::FileDescriptor* BuildProtoFiles(const SchemaTexts& texts, pb::DescriptorPool& pool, Maps maps) try {
  const pb::LogSilencer silencer;
  pool.AllowUnknownDependencies();  // many imports only define options
  const pb::FileDescriptor* file = nullptr;
  for (const SchemaText& text : texts) file = BuildWithImports(ParseProto(text.name, text.text, maps), pool);
  return file;
} catch (const pb::FatalException& error) {
  throw BadSchema(error.message());
}

}  // namespace chronik_validator_schema
