// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/** Runs CLASS or CLASS#REGEX for each argument. One line a test goes to standard output, all else to standard error. */
public final class Main implements TestExecutionListener {
  private static final PrintStream RESULTS = System.out;
  private static volatile String brokerFault;
  private static volatile String tolerated = "";
  private final Map<String, String> toleratedByTest = new HashMap<>();
  private long begun;

  static void brokerFault(String what) {
    brokerFault = what;
  }

  public static boolean tolerates(String what) {
    return tolerated.contains(what);
  }

  public static void main(String[] args) throws IOException {
    System.setOut(System.err);
    Runtime.getRuntime().addShutdownHook(
        new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
    var main = new Main();
    for (String line : Files.readAllLines(Path.of(System.getProperty("shim.tolerated"))))
      main.toleratedByTest.put(line.split("\t")[0], line.split("\t")[1]);
    for (String arg : args) {
      String[] parts = (arg + "#.*").split("#");
      PostDiscoveryFilter filter = test
          -> FilterResult.includedIf(!(test.getSource().orElse(null) instanceof MethodSource method)
              || method.getMethodName().matches(parts[1]) && needsBroker(method));
      LauncherFactory.create().execute(
          LauncherDiscoveryRequestBuilder.request()
              .selectors(DiscoverySelectors.selectClass(parts[0]))
              .filters(filter)
              .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
              .configurationParameter("junit.jupiter.execution.timeout.default", "90s")
              .build(),
          main);
    }
    System.exit(0); // tests leave threads behind
  }

  /** The same classes also hold unit tests, which would prove nothing here. */
  private static boolean needsBroker(MethodSource method) {
    return kafka.server.QuorumTestHarness.class.isAssignableFrom(method.getJavaClass())
        || Arrays.stream(method.getJavaMethod().getAnnotations())
               .anyMatch(a -> a.annotationType().getSimpleName().startsWith("ClusterTe"));
  }

  private static String nameOf(TestIdentifier test) {
    if (test.getSource().orElse(null) instanceof MethodSource method) {
      String variant = test.getUniqueIdObject().getLastSegment().getValue();
      return method.getClassName() + "#" + method.getMethodName()
          + (variant.startsWith("#") ? "[" + variant.substring(1) + "]" : "");
    }
    return test.getDisplayName();
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    String name = nameOf(test).replaceFirst(".*\\.", "");
    tolerated = toleratedByTest.getOrDefault(name, toleratedByTest.getOrDefault(name.split("\\[")[0], ""));
    begun = System.nanoTime();
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Throwable error = result.getThrowable().orElse(null);
    if (!test.isTest() && error == null) return;
    try {
      Cluster.closeCurrent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String name = nameOf(test), verdict = error == null ? "PASS" : "FAIL", why = error == null ? "" : error.toString();
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof org.opentest4j.TestAbortedException) {
        verdict = "SKIP";
        why = cause.getMessage();
      }
    }
    if (brokerFault != null) {
      verdict = "BROKEN";
      why = brokerFault;
      brokerFault = null;
    }
    if (error != null) {
      System.err.println("=== " + name);
      error.printStackTrace();
    }
    RESULTS.printf(
        "%s\t%s\t%.1f\t%.400s%n", verdict, name, (System.nanoTime() - begun) / 1e9, why.replaceAll("\\s+", " "));
  }
}
