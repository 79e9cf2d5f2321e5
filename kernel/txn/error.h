// SPDX-License-Identifier: Apache-2.0
// The errors that a transaction coordinator answers with. The numbers are Kafka's: kernel/api sends them as they are.
#pragma once

#include <cstdint>
#include <ostream>

namespace chronik::txn {

enum class TxnError : int16_t {
  kNone = 0,
  kCoordinatorLoadInProgress = 14,
  kCoordinatorNotAvailable = 15,
  kNotCoordinator = 16,
  kInvalidRequest = 42,
  kPolicyViolation = 44,  // the coordinator has Options::max_ids
  kInvalidTxnState = 48,
  kInvalidProducerIdMapping = 49,
  kInvalidTransactionTimeout = 50,
  kConcurrentTransactions = 51,  // asked again later, it is answered
  kProducerFenced = 90,
  kTransactionalIdNotFound = 105,
  kTransactionAbortable = 120,
};

inline std::ostream& operator<<(std::ostream& out, TxnError error) {
  return out << "transaction error " << static_cast<int16_t>(error);
}

}  // namespace chronik::txn
