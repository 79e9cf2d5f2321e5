// SPDX-License-Identifier: Apache-2.0
package shim;

import net.bytebuddy.asm.Advice;
import scala.jdk.javaapi.CollectionConverters;

/** Extends the harness's wait for new topics until every node lists their running replicas as in sync. */
public final class NewTopics {
  @Advice.OnMethodExit
  public static void exit(@Advice.Argument(1) scala.collection.Seq<String> present) throws Exception {
    for (String topic : CollectionConverters.asJava(present)) awaitInSync(topic);
  }

  public static void awaitInSync(String topic) throws Exception {
    for (Cluster.Node node : Cluster.current.running())
      Hooks.await(() -> isInSync(node, topic), "the ISRs of " + topic);
  }

  private static boolean isInSync(Cluster.Node node, String topic) throws Exception {
    var found = Stubs.topic(node, topic);
    if (found.isEmpty()) return false;
    for (var partition : found.get().partitions()) {
      for (int id : partition.replicaNodes())
        if (Cluster.current.nodes.get(id).runs() && !partition.isrNodes().contains(id)) return false;
    }
    return true;
  }
}
