// SPDX-License-Identifier: Apache-2.0
package shim;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.*;
import java.lang.reflect.Field;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.asm.Advice;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.*;

/**
 * The tests count brokers from 0 and chronik from 1. This shifts the fields that Kafka's schemas mark as broker ids,
 * and what tolerated.tsv allows for the running test.
 */
public final class Translation {
  static final int SHIFT = 1;
  private static final ObjectMapper JSON = new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);
  private static final Map<String, JsonNode> SCHEMAS = new ConcurrentHashMap<>();

  public static class OnRequest {
    @Advice.OnMethodEnter
    static void before(@Advice.This AbstractRequest request) throws Exception {
      shift(request.data(), SHIFT);
    }
    @Advice.OnMethodExit(onThrowable = Throwable.class)
    static void after(@Advice.This AbstractRequest request) throws Exception {
      shift(request.data(), -SHIFT);
    }
  }

  public static class OnResponse {
    @Advice.OnMethodExit
    static void after(@Advice.Return AbstractResponse response) throws Exception {
      shift(response.data(), -SHIFT);
    }
  }

  public static void shift(ApiMessage message, int by) throws Exception {
    String name = message.getClass().getSimpleName().replaceFirst("Data$", "");
    if (!SCHEMAS.containsKey(name))
      SCHEMAS.put(name, JSON.readTree(ApiMessage.class.getResource("/common/message/" + name + ".json")));
    walk(message, SCHEMAS.get(name), SCHEMAS.get(name), by);
  }

  private static void walk(Object struct, JsonNode type, JsonNode schema, int by) throws Exception {
    for (JsonNode spec : type.path("fields")) {
      Field field = field(struct, spec.get("name").asText());
      Object value = field == null ? null : field.get(struct);
      if (value == null) continue;
      JsonNode inner = spec;
      for (JsonNode common : schema.path("commonStructs"))
        if (spec.get("type").asText().replace("[]", "").equals(common.get("name").asText())) inner = common;
      if (inner.has("fields")) {
        List<Object> items = value instanceof Collection<?> many ? new ArrayList<>(many) : List.of(value);
        for (Object item : items) walk(item, inner, schema, by);
      } else if (spec.path("entityType").asText().equals("brokerId") || field.getName().matches("nodeId|leaderId")) {
        field.set(struct,
            value instanceof List<?> ids ? ids.stream().map(id -> shifted(id, by)).toList() : shifted(value, by));
      } else if (value instanceof Integer epoch) {
        field.set(struct, shiftedEpoch(field.getName(), epoch, by));
      } else if (field.getName().matches("errorMessage|statusDetail") && Main.tolerates("wording")) {
        field.set(struct, Wording.mark((String) value));
      } else if (namesBroker(struct, field, schema) && value.toString().matches("\\d{1,9}")) {
        field.set(struct, String.valueOf(Integer.parseInt(value.toString()) + by));
      }
    }
  }

  /** Kafka's first leader epoch is 0, and its first member epoch 2. Both are 1 in chronik. */
  private static int shiftedEpoch(String name, int value, int by) {
    if (Main.tolerates("leader epochs") && name.matches("leaderEpoch|currentLeaderEpoch|coordinatorEpoch"))
      return shifted(value, by);
    boolean ofGroup = Main.tolerates("group epochs") && name.matches("(member|group|assignment)Epoch|generationId.*");
    return ofGroup && value > 0 ? value - by : value;
  }

  /** Config resources of the types BROKER and BROKER_LOGGER have the id as their name. */
  private static boolean namesBroker(Object struct, Field field, JsonNode schema) throws Exception {
    return field.getName().equals("resourceName") && schema.get("name").asText().contains("Config")
        && Set.<Object>of((byte) 4, (byte) 8).contains(field(struct, "ResourceType").get(struct));
  }

  /** Negative values are no ids, and 0 in a response is the default of a field that its version lacks. */
  private static Integer shifted(Object value, int by) {
    int id = (Integer) value;
    return id < 0 || id + by < 0 ? id : id + by;
  }

  private static Field field(Object struct, String name) {
    try {
      Field field = struct.getClass().getDeclaredField(Character.toLowerCase(name.charAt(0)) + name.substring(1));
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException ofRemovedVersions) {
      return null;
    }
  }
}
