// SPDX-License-Identifier: Apache-2.0
// The examples of the commands that belong to no feature.
#include "tools/ctl/help.h"

namespace chronik::ctl {
namespace {

void AddClusterExamples(CLI::App* app) {
  AddExamples(app, {"chronikctl cluster status",
                    "chronikctl cluster health",
                    "chronikctl cluster members",
                    "chronikctl cluster safe-to-stop --broker 2",
                    "chronikctl cluster check",
                    "chronikctl cluster init prod kafka-1 kafka-2 kafka-3",
                    "chronikctl cluster add 4 --addr kafka-4:9092 --out node4.toml",
                    "chronikctl cluster decommission 3 --wait",
                    "chronikctl cluster recommission 3",
                    "chronikctl cluster maintenance begin 2 --wait",
                    "chronikctl cluster maintenance end 2",
                    "chronikctl cluster upgrade status",
                    "chronikctl cluster upgrade finalize",
                    "chronikctl cluster recover-metadata --broker 1",
                    "chronikctl cluster rejoin --data-dir /var/lib/chronik",
                    "chronikctl partitions list --topic orders",
                    "chronikctl partitions transfer --topic orders --partition 0 --to 2",
                    "chronikctl partitions move --topic orders --replicas 3,1,2 --wait",
                    "chronikctl partitions elect --topic orders",
                    "chronikctl partitions recover --topic orders --broker 1",
                    "chronikctl recover"});
}

void AddBrokerExamples(CLI::App* app) {
  AddExamples(
      app,
      {"chronikctl broker list", "chronikctl broker config get",
       "chronikctl broker config set max.connections.per.ip=500",
       "chronikctl broker config delete max.connections.per.ip", "chronikctl broker log-level info --broker 2",
       "chronikctl store list --broker 1", "chronikctl store drain disk2 --broker 1 --wait",
       "chronikctl store replace disk2 --broker 1", "chronikctl store purge disk2 --broker 1",
       "chronikctl store move default --topic orders --partition 0 --broker 1", "chronikctl config show",
       "chronikctl config from-kafka server.properties > chronik.toml",
       "chronikctl config from-kafka broker-*.properties controller-*.properties --out nodes",
       "chronikctl support-bundle --out bundle.json", "chronikctl plugin list", "chronikctl plugin inspect my_store.so",
       "chronikctl log dump --data-dir /var/lib/chronik --topic orders --partition 0 --records",
       "chronikctl log verify --data-dir /var/lib/chronik",
       "chronikctl log salvage --data-dir /var/lib/chronik --topic orders --partition 0"});
}

void AddTopicExamples(CLI::App* app) {
  AddExamples(
      app, {"chronikctl topic create payments --partitions 6 --topic-config retention.ms=7d",
            "chronikctl topic add-partitions payments --partitions 12", "chronikctl topic list",
            "chronikctl topic describe orders", "chronikctl topic delete payments", "chronikctl topic stats orders",
            "chronikctl topic delete-records orders --before 30d --execute", "chronikctl topic config get orders",
            "chronikctl topic config set orders retention.ms=7d segment.bytes=256MiB",
            "chronikctl topic config delete orders retention.ms", "echo 'ada:2 books' | chronikctl produce orders -K :",
            "chronikctl consume orders --last 10 --keys", R"(chronikctl consume orders --from 1h -f '%p:%o %k %s\n')"});
}

void AddGroupExamples(CLI::App* app) {
  AddExamples(app, {"chronikctl group list", "chronikctl group queues", "chronikctl group describe billing",
                    "chronikctl group reset-offsets billing --topic orders --to 1h --execute",
                    "chronikctl group delete old-billing", "chronikctl group delete-offsets billing --topic orders",
                    "chronikctl group config get billing",
                    "chronikctl group config set billing consumer.session.timeout.ms=50s",
                    "chronikctl group config delete billing consumer.session.timeout.ms", "chronikctl transaction list",
                    "chronikctl transaction describe checkout-1", "chronikctl transaction abort checkout-1 --execute"});
}

void AddAccessExamples(CLI::App* app) {
  AddExamples(
      app,
      {"chronikctl quota list", "chronikctl quota set --user alice producer_byte_rate=10MiB",
       "chronikctl quota delete --user alice producer_byte_rate",
       "chronikctl user create alice --password-stdin < password.txt", "chronikctl user list",
       "chronikctl user set-password alice --password-stdin < password.txt", "chronikctl user delete alice",
       "chronikctl acl create --allow-principal User:alice --consumer --topic orders --group billing",
       "chronikctl acl list --principal User:alice", "chronikctl acl delete --principal User:alice",
       "chronikctl export > cluster.toml", "chronikctl apply cluster.toml", "chronikctl apply cluster.toml --execute"});
}

}  // namespace

void AddCoreExamples(CLI::App* app) {
  AddClusterExamples(app);
  AddBrokerExamples(app);
  AddTopicExamples(app);
  AddGroupExamples(app);
  AddAccessExamples(app);
  AddExamples(app, {"chronikctl profile list", "chronikctl help topic create"});
}

}  // namespace chronik::ctl
