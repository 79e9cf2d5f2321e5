// SPDX-License-Identifier: Apache-2.0
// Prints each setting of Apache Kafka's broker: its name, type and default, separated by tabs.
import org.apache.kafka.common.config.ConfigDef;

public class BrokerSettings {
    public static void main(String[] arguments) {
        for (ConfigDef.ConfigKey key : kafka.server.KafkaConfig.configDef().configKeys().values()) {
            Object value = key.hasDefault() ? key.defaultValue : null;
            System.out.println(key.name + "\t" + key.type + "\t" + (value == null ? "" : ConfigDef.convertToString(value, key.type)));
        }
    }
}
