// SPDX-License-Identifier: Apache-2.0
// The second part of a swarm run: long faults and whole procedures of the manual, one after the other. Each scene
// begins and ends with a working cluster and without clients.
#pragma once

#include <chrono>

#include "tests/simulation/swarm/traffic.h"

namespace chronik::sim::swarm {

// fault_scenes.cc
void LongAbsence(World& world, Traffic& traffic);
void SlowReturn(World& world, Traffic& traffic);
void CorruptDisk(World& world, Traffic& traffic);
void SinkOutage(World& world, Traffic& traffic);

// half_broken_scenes.cc
void BrokenLink(World& world, Traffic& traffic);
void ClockAhead(World& world, Traffic& traffic);
void SlowDisk(World& world, Traffic& traffic);
void ShortStall(World& world, Traffic& traffic);
void BadSector(World& world, Traffic& traffic);
void ReturnWithDeletedValue(World& world, Traffic& traffic);

// majority_scenes.cc
void NodeStaysAway(World& world, Traffic& traffic);
void DamagedCommit(World& world, Traffic& traffic);

// power_scenes.cc
void PowerCutOfOne(World& world, Traffic& traffic);
void PowerCutOfAll(World& world, Traffic& traffic);

// store_scenes.cc
void StoreFaults(World& world, Traffic& traffic);
void MoveCrashes(World& world, Traffic& traffic);
void TightStores(World& world, Traffic& traffic);
void RashReplace(World& world, Traffic& traffic);
// Until every store is online, no replica moves, and each has one log.
void AwaitStores(World& world);

// health_scenes.cc
void LastingFault(World& world, Traffic& traffic);
void SafeStop(World& world, Traffic& traffic);
void Calm(World& world, Traffic& traffic);

// sink_scenes.cc
void MissingSink(World& world, Traffic& traffic);
void OtherSink(World& world, Traffic& traffic);
void EmptiedSink(World& world, Traffic& traffic);
void Restore(World& world, Traffic& traffic);

// backup_scenes.cc
void Undelete(World& world, Traffic& traffic);
void LostPartition(World& world, Traffic& traffic);

// fork_scenes.cc
void SecondCopy(World& world, Traffic& traffic);
void BackToBackup(World& world, Traffic& traffic);
void ForcedRecovery(World& world, Traffic& traffic);
void Failover(World& world, Traffic& traffic);

// Long enough for every sweep that is due.
inline constexpr std::chrono::seconds kSweepTime{5};

}  // namespace chronik::sim::swarm
