// SPDX-License-Identifier: Apache-2.0
// Applications that move from a link's source in any order, and their oracle: the link lets no group skip a record, and
// sets none back.
#pragma once

#include <map>
#include <string>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

class Teams {
 public:
  explicit Teams(World& world);

  // Some move before the promotion, and read on here or start over. In the end, the others' offsets are copied.
  void MoveSome();
  // All commit at the source, where those that have moved still have a forgotten instance.
  void GoOnAtSource();
  // After the promotion, each group goes on exactly where it has stopped.
  void Check();

 private:
  Offset OffsetHere(const std::string& group);
  void Commit(const std::string& group, Offset offset);
  Offset AnyFrom(Offset first);

  World& world_;
  std::map<std::string, Offset> moved_;
};

}  // namespace chronik::sim::swarm
