# Serves share groups on the partitions that this node leads.
chronik_library(chronik_queues
  SOURCES ../../features/queues/batch_read.cc ../../features/queues/dead_letter_channel.cc ../../features/queues/dead_letter_writer.cc ../../features/queues/messages.cc ../../features/queues/order_channel.cc ../../features/queues/queue.cc ../../features/queues/queues.cc ../../features/queues/share_fetch.cc
  PUBLIC chronik_controller chronik_share)
chronik_fuzzer(queues_fuzz SOURCES ../../features/queues/queues_fuzz.cc LIBS chronik_queues CORPUS ${PROJECT_SOURCE_DIR}/features/queues/corpus)
