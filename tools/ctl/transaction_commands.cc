// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/transaction_commands.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <memory>
#include <set>

#include "tools/ctl/filtered.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"
#include "tools/ctl/transactions.h"

namespace chronik::ctl {
namespace {

struct TransactionCommand {
  std::string id;
  int64_t producer_id = -1;
  int64_t idle_s = 30;
  bool all = false;
  bool execute = false;
};

Json::Value NullIfNegative(int64_t number) { return number < 0 ? Json::Value() : Json::Int64(number); }

Json::Value TransactionJson(const Transaction& transaction, int64_t idle_s) {
  const int64_t now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  const auto since = [&](int64_t time) {
    return NullIfNegative(time < 0 || !transaction.open() ? -1 : std::max<int64_t>(now - time, 0));
  };
  Json::Value out;
  out["transactional_id"] = transaction.id.empty() ? Json::Value() : transaction.id;
  out["producer_id"] = Json::Int64(transaction.producer_id);
  out["state"] = transaction.state;
  out["coordinator"] = NullIfNegative(transaction.coordinator);
  out["timeout_ms"] = NullIfNegative(transaction.timeout_ms);
  out["partitions"] = Json::Value(Json::arrayValue);
  int64_t active_ms = transaction.start_ms;
  for (const auto& [partition, writes] : transaction.partitions) {
    Json::Value& one = out["partitions"].append(Json::Value());
    one["topic"] = partition.first;
    one["partition"] = partition.second;
    one["first_offset"] = NullIfNegative(writes ? writes->current_txn_start_offset : -1);
    one["last_timestamp"] = NullIfNegative(writes ? writes->last_timestamp : -1);
    if (writes) active_ms = std::max(active_ms, writes->last_timestamp);
  }
  out["open_ms"] = since(transaction.start_ms);
  out["idle_ms"] = since(active_ms);
  out["problem"] = transaction.state == kHangingState ? "hanging" : Json::Value();
  if (transaction.state == "Ongoing" && out["idle_ms"].asInt64() / 1000 >= idle_s) out["problem"] = "abandoned";
  return out;
}

Table TransactionTable(const Json::Value& transactions) {
  const auto seconds = [](const Json::Value& ms) {
    return ms.isNull() ? "-" : std::format("{}s", ms.asInt64() / 1000);
  };
  Table table({"TRANSACTION", "PRODUCER", "STATE", "OPEN", "IDLE", "TIMEOUT", "PROBLEM", "TOPICS"});
  for (const Json::Value& one : transactions) {
    Json::Value topics;
    std::set<Json::Value> seen;
    for (const Json::Value& partition : one["partitions"]) {
      if (seen.insert(partition["topic"]).second) topics.append(partition["topic"]);
    }
    table.Add({Text(one["transactional_id"]), Text(one["producer_id"]), Text(one["state"]), seconds(one["open_ms"]),
               seconds(one["idle_ms"]), seconds(one["timeout_ms"]), Text(one["problem"]), Text(topics)});
  }
  return table;
}

std::vector<Transaction> VisibleTransactions(const Globals& globals) {
  TransactionSurvey survey = SurveyTransactions(globals);
  if (survey.unread_partitions > 0)
    NoteOmission(kFailed,
                 std::format("{} partitions were not examined: they have no leader, or this client may not read them",
                             survey.unread_partitions));
  return std::move(survey.transactions);
}

int TransactionList(const Globals& globals, const TransactionCommand& command) {
  Json::Value out;
  out["transactions"] = Json::Value(Json::arrayValue);
  for (const Transaction& transaction : VisibleTransactions(globals)) {
    if (command.all || transaction.open()) out["transactions"].append(TransactionJson(transaction, command.idle_s));
  }
  NoteIfFiltered(globals);
  return PrintOutcome(globals, out, TransactionTable(out["transactions"]));
}

Transaction ChosenTransaction(const Globals& globals, const TransactionCommand& command) {
  if (command.id.empty() && command.producer_id < 0) throw Failure(kUsage, "give a transactional id or --producer-id");
  for (const Transaction& transaction : VisibleTransactions(globals)) {
    if (transaction.id == command.id && (!command.id.empty() || transaction.producer_id == command.producer_id))
      return transaction;
  }
  if (command.id.empty())
    throw Failure(kNotFound,
                  std::format("producer {} has no hanging transaction; name others by their transactional id",
                              command.producer_id));
  throw Failure(kNotFound, "there is no transactional id '" + command.id + "' that this client may describe");
}

int PrintTransaction(const Globals& globals, const Json::Value& transaction) {
  Table table({"TOPIC", "PARTITION", "FIRST-OFFSET", "LAST-RECORD"});
  for (const Json::Value& one : transaction["partitions"]) {
    const Json::Value& time = one["last_timestamp"];
    table.Add({Text(one["topic"]), Text(one["partition"]), Text(one["first_offset"]),
               time.isNull() ? "-" : TimestampText(time.asInt64())});
  }
  if (!globals.json()) {
    Json::Value rows;
    rows.append(transaction);
    TransactionTable(rows).Print();
    std::println(std::cout);
  }
  return PrintOutcome(globals, transaction, table);
}

int TransactionAbort(const Globals& globals, const TransactionCommand& command) {
  const Transaction transaction = ChosenTransaction(globals, command);
  if (transaction.state == kHiddenState)
    throw Failure(kFailed, std::format("the transaction of producer {} may still commit: a coordinator is down, or "
                                       "this client may not describe all transactional ids, topics and their configs",
                                       transaction.producer_id));
  if (transaction.state != "Ongoing" && transaction.state != kHangingState)
    throw Failure(kFailed,
                  std::format("transaction '{}' cannot be aborted in state {}", transaction.id, transaction.state));
  if (command.execute) AbortTransaction(globals, transaction);
  Json::Value out = TransactionJson(transaction, command.idle_s);
  out["aborted"] = command.execute;
  PrintTransaction(globals, out);
  if (!globals.json())
    std::cout << (command.execute ? "transaction aborted\n" : "nothing changed; --execute aborts it\n");
  return kOk;
}

}  // namespace

void AddTransactions(CLI::App* app, const LinePtr& line) {
  const auto command = std::make_shared<TransactionCommand>();
  CLI::App* group =
      Group(app, "transaction", "Transactions, which hold up read_committed consumers while they are open");
  CLI::App* list =
      Command(group, "list", "Lists the open transactions, oldest first, and marks the abandoned and the hanging ones",
              line, [command](Line& l) { return TransactionList(l.globals, *command); });
  list->add_flag("--all", command->all, "Also transactional ids without an open transaction");
  list->add_option("--idle", command->idle_s, "The time without a record after which one counts as abandoned")
      ->transform(InUnits(Measure::kSeconds))
      ->capture_default_str()
      ->type_name("SECONDS");
  CLI::App* describe = Command(
      group, "describe", "Shows the offset at which a transaction holds up each partition", line, [command](Line& l) {
        return PrintTransaction(l.globals, TransactionJson(ChosenTransaction(l.globals, *command), command->idle_s));
      });
  CLI::App* end = Command(group, "abort", "Aborts a transaction; its producer has to restart", line,
                          [command](Line& l) { return TransactionAbort(l.globals, *command); });
  for (CLI::App* each : {describe, end}) {
    CLI::Option* id = each->add_option("id", command->id, "The transactional id")->type_name("NAME");
    each->add_option("--producer-id", command->producer_id, "Names a hanging transaction instead")
        ->excludes(id)
        ->type_name("N");
  }
  end->add_flag("--execute", command->execute, "Aborts it; without this it is only shown");
}

}  // namespace chronik::ctl
