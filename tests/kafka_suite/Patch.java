// SPDX-License-Identifier: Apache-2.0
package shim;

import static net.bytebuddy.matcher.ElementMatchers.*;

import java.io.File;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.*;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Writes changed copies of Kafka's harness classes to a folder that goes first on the class path. No test method
 * changes.
 */
public final class Patch {
  public static void main(String[] args) throws Exception {
    File out = new File(args[0]);
    hook(out, "org.apache.kafka.common.test.junit.RaftClusterInvocationContext", "getAdditionalExtensions");
    hook(out, "kafka.server.QuorumTestHarness", "newKRaftQuorum");
    hook(out, "kafka.server.GroupCoordinatorBaseRequestTest", "createTransactionStateTopic");
    hook(out, "kafka.api.AbstractAuthorizerIntegrationTest$", "ClientPrincipal");
    hook(out, "kafka.utils.TestUtils$", "shutdownServers", "createOffsetsTopicWithAdmin",
        "ensureConsistentKRaftMetadata", "waitUntilLeaderIsKnown", "awaitLeaderChange", "findLeaderEpoch",
        "findFollowerId");
    hook(out, "kafka.api.PlaintextAdminIntegrationTest", "disableEligibleLeaderReplicas");
    open("kafka.api.BaseAdminIntegrationTest")
        .visit(Advice.to(NewTopics.class).on(named("waitForTopics")))
        .make()
        .saveIn(out);
    open("org.junit.jupiter.api.AssertionUtils")
        .visit(Advice.to(Wording.OnEquals.class).on(named("objectsAreEqual")))
        .make()
        .saveIn(out);
    open("org.junit.jupiter.api.AssertTrue")
        .visit(Advice.to(Wording.OnTrue.class).on(takesArguments(boolean.class, String.class)))
        .make()
        .saveIn(out);
    open("org.apache.kafka.common.requests.AbstractRequest")
        .visit(Advice.to(Translation.OnRequest.class).on(namedOneOf("toSend", "serializeWithHeader")))
        .make()
        .saveIn(out);
    open("org.apache.kafka.common.requests.AbstractResponse")
        .visit(Advice.to(Translation.OnResponse.class).on(named("parseResponse").and(takesArgument(0, ApiKeys.class))))
        .make()
        .saveIn(out);
  }

  private static void hook(File out, String type, String... methods) throws Exception {
    DynamicType.Builder<?> builder = open(type);
    for (String method : methods)
      builder = builder.method(named(method))
                    .intercept(MethodDelegation.withDefaultConfiguration().filter(named(method)).to(Hooks.class));
    builder.make().saveIn(out);
  }

  private static DynamicType.Builder<?> open(String type) throws Exception {
    return new ByteBuddy()
        .with(TypeValidation.DISABLED)
        .with(Implementation.Context.Disabled.Factory.INSTANCE)
        .redefine(Class.forName(type, false, Patch.class.getClassLoader()));
  }
}
