// SPDX-License-Identifier: Apache-2.0
// @platformatic/kafka; the commands are in ../README.md.
import { Admin, Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka'
import { assigned, run, say, sendLines, untilEnd } from './common.js'

// It asks a dead broker again and again, and looks for another only when it has given up: so it gives up soon, and is asked again.
const connection = bootstrapBrokers => ({ bootstrapBrokers, clientId: 'interop', retries: 1, retryDelay: 250, metadataMaxAge: 500 })

async function admin (brokers, topic) {
  const admin = new Admin(connection(brokers))
  await admin.createTopics({ topics: [topic], partitions: 3, replicas: -1 })
  const { topics } = await admin.metadata({ topics: [topic] })
  say('partitions', topics.get(topic).partitionsCount)
  await admin.deleteTopics({ topics: [topic] })
  if (!(await admin.listTopics()).includes(topic)) say('deleted')
  await admin.close()
}

async function produce (brokers, topic, codec) {
  const producer = new Producer({ ...connection(brokers), serializers: stringSerializers })
  const send = async (key, value, tries = 60) => {
    try {
      const { offsets } = await producer.send({ messages: [{ topic, key, value, headers: { h: value } }], compression: codec })
      return offsets[0]
    } catch (error) {
      if (tries === 0) throw error
      return send(key, value, tries - 1)
    }
  }
  await sendLines(send)
  await producer.close()
}

// After a join the stream rewinds to the committed offsets, but still delivers what it has buffered. A new stream repeats nothing.
async function read (consumer, stream) {
  const generation = consumer.generationId
  const uncommitted = new Map() // by partition: its last record
  for await (const record of stream) {
    if (consumer.generationId !== generation) return
    const { partition, offset, key, value, headers } = record
    say('record', partition, offset, key, value, headers.get('h'))
    uncommitted.set(partition, record)
    if (stream.readableLength > 0) continue
    for (const last of uncommitted.values()) {
      await last.commit()
      say('committed', last.partition, last.offset)
    }
    uncommitted.clear()
  }
}

async function consume (brokers, topic, groupId) {
  let ended = false
  const consumer = new Consumer({ ...connection(brokers), groupId, sessionTimeout: 6000, heartbeatInterval: 300, maxWaitTime: 500, deserializers: stringDeserializers })
  consumer.on('consumer:group:join', () => assigned(consumer.assignments?.find(a => a.topic === topic)?.partitions ?? []))
  untilEnd().then(() => { ended = true; return consumer.close(true) })
  while (!ended) {
    try {
      await read(consumer, await consumer.consume({ topics: [topic], autocommit: false, mode: 'committed', fallbackMode: 'earliest' }))
    } catch (error) { // a stream ends with the first that it meets
      console.error(error.message)
    }
  }
}

await run({ admin, produce, consume })
