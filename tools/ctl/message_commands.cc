// SPDX-License-Identifier: Apache-2.0
// The command lines of `produce` and `consume`. The short flags are those of kcat and rpk.
#include <string>

#include "tools/ctl/command_kinds.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

// CLI11 would take an empty text for an absent one.
CLI::Option* AddOptionalText(CLI::App* command, const std::string& names, std::optional<std::string>* text,
                             const std::string& what) {
  return command->add_option_function<std::string>(
                    names, [text](const std::string& given) { *text = given; }, what)
      ->type_name("TEXT");
}

CLI::Option* AddJsonInput(CLI::App* produce, ProduceOptions& p) {
  CLI::Option* json = produce->add_flag(
      "--json", p.json,
      "Reads the records that `link export` or `consume --format json` prints; each keeps its partition");
  produce->add_flag("--repartition", p.repartition, "Places JSON records by their keys instead")->needs(json);
  produce
      ->add_flag("--skip-other-topics", p.skip_other_topics, "Succeeds although records of other topics are left out")
      ->needs(json);
  produce->add_flag("--skip-unknown-fields", p.skip_unknown_fields, "Drops the JSON fields that no record has")
      ->needs(json);
  return json;
}

void AddProduce(CLI::App* app, const LinePtr& line) {
  ProduceOptions& p = line->produce;
  CLI::App* produce = Command(app, "produce", "Sends each line of standard input as a record", line,
                              [](Line& l) { return Produce(l.globals, l.produce); });
  produce->add_option("topic", p.topic, "The topic, which must exist")->required()->type_name("NAME");
  produce->add_option("-p,--partition", p.partition, "The partition of every record; else the key decides")
      ->check(CLI::NonNegativeNumber)
      ->type_name("N");
  produce
      ->add_option("--partitioner", p.partitioner,
                   "Places keys as java does, as librdkafka (crc32) or as Sarama (fnv1a)")
      ->check(CLI::IsMember({"java", "crc32", "fnv1a"}))
      ->default_val("java");
  produce->add_option("--acks", p.acks, "The acknowledgements to wait for; all also prevents duplicates")
      ->check(CLI::IsMember({"all", "1", "0"}))
      ->default_val("all");
  CLI::Option* separator = AddOptionalText(produce, "-K,--key-separator", &p.key_separator,
                                           "Separates the key of a line from its value, such as : or \\t");
  CLI::Option* key = AddOptionalText(produce, "-k,--key", &p.key, "The key of every message")->excludes(separator);
  produce->add_option("-H,--header", p.headers, "A header for every message; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME=VALUE");
  CLI::Option* tombstones = produce->add_flag("-Z,--tombstones", p.tombstones,
                                              "Sends an empty key or value as null; a null value deletes its key");
  CLI::Option* format = AddOptionalText(produce, "-f,--format-string", &p.format,
                                        "The form of a line: %k key, %s value, %p partition, %T milliseconds")
                            ->excludes(separator);
  AddJsonInput(produce, p)->excludes(separator, key, tombstones, format);
}

void AddConsumedRange(CLI::App* consume, ConsumeOptions& c) {
  consume->add_option("-p,--partition", c.partitions, "Only this one; may be repeated")
      ->check(CLI::NonNegativeNumber)
      ->type_name("N")
      ->allow_extra_args(false);
  CLI::Option* from =
      consume->add_option("-o,--from", c.from, std::string("The first record: ") + kPositionHelp + "; -N is --last N")
          ->default_val("beginning")
          ->type_name("WHERE");
  CLI::Option* until =
      AddOptionalText(consume, "--until", &c.until, "Ends before this position, which is written as for --from")
          ->type_name("WHERE");
  consume->add_option("--last", c.last, "Begins with the last N messages of each partition")
      ->check(CLI::PositiveNumber)
      ->excludes(from)
      ->type_name("N");
  consume->add_option("-c,-n,--count", c.count, "Ends after this many records; 0: at the end of the partitions")
      ->check(CLI::NonNegativeNumber)
      ->default_val(0)
      ->type_name("N");
  consume->add_flag("--follow", c.follow, "Waits for new records at the end")->excludes(until);
  consume
      ->add_option("--isolation", c.isolation,
                   "read_uncommitted also prints open and aborted transactions. read_committed stops at an open one "
                   "with a warning; without this option, that is an error")
      ->check(CLI::IsMember({"read_committed", "read_uncommitted"}));
}

void AddConsumedForm(CLI::App* consume, ConsumeOptions& c) {
  CLI::Option* full =
      consume->add_flag("--full", c.full, "In text, also offset, time, headers and key, with binary data escaped");
  CLI::Option* keys = consume->add_flag("-k,--keys", c.keys, "In text, key and value with a tab between them");
  CLI::Option* separator =
      AddOptionalText(consume, "-K,--key-separator", &c.key_separator, "In text, key and value with this between them");
  consume->add_flag("-Z,--tombstones", c.tombstones, "In text, prints a null key or value as NULL instead of nothing");
  AddOptionalText(consume, "-f,--format-string", &c.format,
                  "The text of a message: %t topic, %p partition, %o offset, %k key, %s value, %h headers, %d time, "
                  "%T milliseconds, %K and %S sizes, \\n, \\t")
      ->excludes(full, keys, separator);
}

void AddRegistry(CLI::App* consume, ConsumeOptions& c) {
  RegistryOptions& r = c.registry;
  CLI::Option* url =
      consume->add_option("-r,--registry", r.url, "Shows Avro, Protobuf and JSON Schema as JSON, with this registry")
          ->each([&c](const std::string& /*url*/) { c.decodes = true; })
          ->type_name("URL");
  consume->add_option("--decode", c.decoded_parts, "The parts that have a schema: key, value or key,value; else value")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"key", "value"}).description(""))
      ->needs(url)
      ->type_name("PARTS");
  const auto add_file = [&](const std::string& name, std::string& path, const std::string& what) {
    return consume->add_option(name, path, what)->needs(url)->type_name("FILE");
  };
  CLI::Option* user =
      consume->add_option("--registry-user", r.username, "The user for basic authentication")->type_name("NAME");
  user->needs(add_file("--registry-password-file", r.password_file, "That user's password")->needs(user));
  add_file("--registry-ca", r.ca_file, "The authorities of the registry's certificate; else the system's");
  CLI::Option* certificate = add_file("--registry-cert", r.cert_file, "A client certificate for the registry");
  add_file("--registry-key", r.key_file, "The key of that certificate")->needs(certificate);
}

}  // namespace

void AddMessageCommands(CLI::App* app, const LinePtr& line) {
  AddProduce(app, line);
  CLI::App* consume =
      Command(app, "consume", "Prints a topic's records without joining a group; in JSON, one object on each line",
              line, [](Line& l) { return Consume(l.globals, l.consume); });
  consume->add_option("topic", line->consume.topic, "The topic")->required()->type_name("NAME");
  AddConsumedRange(consume, line->consume);
  AddConsumedForm(consume, line->consume);
  AddRegistry(consume, line->consume);
}

}  // namespace chronik::ctl
