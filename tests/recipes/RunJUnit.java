// SPDX-License-Identifier: Apache-2.0
import java.io.PrintWriter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.*;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the tests of one class, and prints the failures and the number of those that passed. */
public class RunJUnit {
  public static void main(String[] arguments) {
    var listener = new SummaryGeneratingListener();
    var request = LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(arguments[0]));
    LauncherFactory.create().execute(request.build(), listener);
    listener.getSummary().printFailuresTo(new PrintWriter(System.out));
    System.out.println(listener.getSummary().getTestsSucceededCount() + " passed");
  }
}
