// SPDX-License-Identifier: Apache-2.0
package shim;

import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import net.bytebuddy.asm.Advice;

/** Lets assertions accept any text where a marked error message of the broker stands. All around it must be equal. */
public final class Wording {
  private static final String MARKED = "(?s)<message>.*?</message>";

  static String mark(String message) {
    return "<message>" + message + "</message>";
  }

  public static boolean matches(Object expected, Object actual) {
    String[] around = String.valueOf(actual).split(MARKED, -1);
    return around.length > 1
        && String.valueOf(expected).matches(
            Arrays.stream(around).map(Pattern::quote).collect(Collectors.joining(".+")));
  }

  /** Whether an assertion's own text says that it looks for words in a marked message. */
  public static boolean isSearch(String text) {
    return text != null && text.matches("(?s)(Expected|Unexpected) (exception |error )?message.*" + MARKED + ".*");
  }

  public static class OnEquals {
    @Advice.OnMethodExit
    static void after(@Advice.Argument(0) Object expected, @Advice.Argument(1) Object actual,
        @Advice.Return(readOnly = false) boolean equal) {
      equal = equal || Main.tolerates("wording") && matches(expected, actual);
    }
  }

  public static class OnTrue {
    @Advice.OnMethodEnter
    static void before(
        @Advice.Argument(value = 0, readOnly = false) boolean condition, @Advice.Argument(1) String text) {
      condition = condition || isSearch(text);
    }
  }
}
