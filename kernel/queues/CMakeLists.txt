# Serves share groups on the partitions that this node leads.
chronik_library(chronik_queues
  SOURCES batch_read.cc dead_letter_channel.cc dead_letter_writer.cc messages.cc order_channel.cc queue.cc queues.cc share_fetch.cc
  PUBLIC chronik_controller chronik_share)
