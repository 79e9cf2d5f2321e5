// SPDX-License-Identifier: Apache-2.0
// A stack of its own to run tasks on, left and entered again at will: what a simulated thread stands on. All fibers
// belong to the operating system's thread that made them, and exactly one piece of code runs at a time.
#pragma once

#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>
#include <cstddef>

#include "kernel/base/function.h"

namespace chronik::sim {

class Fiber {
 public:
  Fiber();
  // The fiber must be idle: what stands on a stack that is left for good is never destroyed.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Gives an idle fiber its next task; Resume begins it.
  void Load(Task task);
  // Not from within a fiber. Runs until the task suspends or has returned.
  void Resume();
  // On this fiber only: goes back to Resume's caller.
  void Suspend();
  bool idle() const { return !task_; }

 private:
  void CreateContext();
  void Run();

  boost::context::protected_fixedsize_stack stacks_;
  boost::context::stack_context stack_;
  boost::context::fiber inside_;
  boost::context::fiber outside_;
  Task task_;
  bool ending_ = false;
  // The C++ runtime's count of exceptions in flight is per thread of the operating system, hence kept per fiber here.
  struct Exceptions {
    void* caught = nullptr;
    unsigned int uncaught = 0;
  } exceptions_;
  void SwapExceptions();
  // What the sanitizers must be told at each switch.
  [[maybe_unused]] void* fake_stack_ = nullptr;
  [[maybe_unused]] const void* outside_stack_ = nullptr;
  [[maybe_unused]] size_t outside_stack_size_ = 0;
  [[maybe_unused]] void* tsan_inside_ = nullptr;
  [[maybe_unused]] void* tsan_outside_ = nullptr;
};

}  // namespace chronik::sim
