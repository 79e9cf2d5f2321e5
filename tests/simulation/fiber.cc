// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/fiber.h"

#include <cxxabi.h>

#include <cstring>
#include <memory>
#include <utility>

#include "kernel/base/invariant.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#endif
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace chronik::sim {
namespace {

constexpr size_t kStackBytes = 256 << 10;  // AddressSanitizer wipes its notes of all of it at each switch

}  // namespace

Fiber::Fiber() : stacks_(kStackBytes), stack_(stacks_.allocate()) {
#ifdef __SANITIZE_ADDRESS__
  // The mapping may lie where an earlier fiber's frames never returned, and AddressSanitizer still has their marks.
  __asan_unpoison_memory_region(static_cast<char*>(stack_.sp) - stack_.size, stack_.size);
#endif
#ifdef __SANITIZE_THREAD__
  tsan_inside_ = __tsan_create_fiber(0);
#endif
}

// Its function has to return: Boost would end one that is suspended by an exception.
Fiber::~Fiber() {
  CHRONIK_CHECK(idle()) << "a fiber ends with a task on its stack";
  ending_ = true;
  Resume();
#ifdef __SANITIZE_THREAD__
  __tsan_destroy_fiber(tsan_inside_);
#endif
}

void Fiber::Load(Task task) {
  CHRONIK_CHECK(idle()) << "the fiber has a task";
  task_ = std::move(task);
}

void Fiber::SwapExceptions() {
  static_assert(sizeof(Exceptions) == 16, "the Itanium C++ ABI's __cxa_eh_globals");
  void* const globals = static_cast<void*>(abi::__cxa_get_globals());
  Exceptions other;
  std::memcpy(&other, globals, sizeof other);
  std::memcpy(globals, &exceptions_, sizeof exceptions_);
  exceptions_ = other;
}

// Boost enters the new stack here, so the sanitizers must already know of the switch. AddressSanitizer would otherwise
// keep the first frame's variables with those of the creating fiber, which may end first.
void Fiber::CreateContext() {
  inside_ = boost::context::fiber(std::allocator_arg, boost::context::preallocated(stack_.sp, stack_.size, stack_),
                                  stacks_, [this](boost::context::fiber&& caller) {
                                    outside_ = std::move(caller);
                                    Run();
                                    return std::move(outside_);
                                  });
}

// ThreadSanitizer is told in the very function that switches: it keeps a call stack for each side.
void Fiber::Resume() {
  SwapExceptions();
#ifdef __SANITIZE_ADDRESS__
  void* fake_stack = nullptr;
  __sanitizer_start_switch_fiber(&fake_stack, static_cast<char*>(stack_.sp) - stack_.size, stack_.size);
#endif
#ifdef __SANITIZE_THREAD__
  tsan_outside_ = __tsan_get_current_fiber();
  __tsan_switch_to_fiber(tsan_inside_, 0);
#endif
  if (!inside_) CreateContext();
  inside_ = std::move(inside_).resume();
#ifdef __SANITIZE_THREAD__
  if (ending_) __tsan_switch_to_fiber(tsan_outside_, 0);  // Run could not say so: it still had to return
#endif
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(fake_stack, nullptr, nullptr);
#endif
  SwapExceptions();
}

void Fiber::Suspend() {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(&fake_stack_, outside_stack_, outside_stack_size_);
#endif
#ifdef __SANITIZE_THREAD__
  __tsan_switch_to_fiber(tsan_outside_, 0);
#endif
  outside_ = std::move(outside_).resume();
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(fake_stack_, &outside_stack_, &outside_stack_size_);
#endif
}

void Fiber::Run() {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(nullptr, &outside_stack_, &outside_stack_size_);
#endif
  for (; !ending_; Suspend()) {
    task_();
    task_ = nullptr;
  }
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(nullptr, outside_stack_, outside_stack_size_);  // left for good
#endif
}

}  // namespace chronik::sim
