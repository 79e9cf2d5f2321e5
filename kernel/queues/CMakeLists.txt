# Serves share groups on the partitions that this node leads.
chronik_library(chronik_queues
  SOURCES batch_read.cc dead_letter_channel.cc dead_letter_writer.cc messages.cc order_channel.cc queue.cc queues.cc share_fetch.cc
  PUBLIC chronik_controller chronik_share)
chronik_fuzzer(queues_fuzz SOURCES queues_fuzz.cc LIBS chronik_queues CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
