# SPDX-License-Identifier: Apache-2.0
"""replay.py BROKERS TOPIC CONNECTOR: reads a topic from its earliest offset with Spark Structured Streaming and its defaults.

Prints `ready` once Spark runs, and begins at the end of its input. Then it prints `record OFFSET` for each record.
CONNECTOR is the folder of the Kafka connector's jars.
"""

import pathlib
import sys
import tempfile

from pyspark.sql import SparkSession


def replay(brokers: str, topic: str, connector: str, directory: str) -> None:
    jars = ",".join(str(jar) for jar in pathlib.Path(connector).glob("*.jar"))
    settings = {"spark.jars": jars, "spark.ui.enabled": "false",
                "spark.local.dir": directory, "spark.sql.warehouse.dir": directory}
    spark = SparkSession.builder.master("local[1]").config(map=settings).getOrCreate()
    print("ready", flush=True)
    sys.stdin.read()
    options = {"kafka.bootstrap.servers": brokers, "subscribe": topic, "startingOffsets": "earliest"}
    offsets = spark.readStream.format("kafka").options(**options).load().select("offset")
    query = offsets.writeStream.format("memory").queryName("replayed").option("checkpointLocation", f"{directory}/query").start()
    query.processAllAvailable()
    query.stop()
    for row in spark.table("replayed").collect():
        print("record", row.offset)
    spark.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        replay(sys.argv[1], sys.argv[2], sys.argv[3], scratch)
