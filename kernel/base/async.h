// SPDX-License-Identifier: Apache-2.0
// Callbacks, and how they cross from one executor to another.
#pragma once

#include <optional>
#include <utility>

#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/base/invariant.h"
#include "kernel/base/result.h"

// Stands first in every entry point of a class that belongs to one thread.
#define CHRONIK_CHECK_THREAD(executor) \
  CHRONIK_CHECK((executor).InThread()) << "called on another thread than its owner's"

namespace chronik {

template <class T>
using Callback = UniqueFunction<void(T)>;

// Returns a callback that may be called once, on any thread, and posts `done` to `executor`.
template <class T>
Callback<T> AnswerOn(Executor& executor, Callback<T> done) {
  return [&executor, done = std::move(done)](T value) mutable {
    executor.Post([done = std::move(done), value = std::move(value)]() mutable { done(std::move(value)); });
  };
}

// Runs `work(answer)` on `target`. Its answer reaches `done` on `caller`, never inside this call.
template <class T, class Work>
void CallOn(Executor& target, Executor& caller, Callback<T> done, Work work) {
  CHRONIK_CHECK_THREAD(caller);
  target.Post(
      [work = std::move(work), answer = AnswerOn(caller, std::move(done))]() mutable { work(std::move(answer)); });
}

template <class T>
std::optional<Error> ErrorOf(const Result<T>& result) {
  return result.ok() ? std::nullopt : std::optional<Error>(result.error());
}

// Adapts a callback that needs only the error of a result.
template <class T>
Callback<Result<T>> ToError(Callback<std::optional<Error>> done) {
  return [done = std::move(done)](const Result<T>& result) mutable { done(ErrorOf(result)); };
}

template <class T>
Status StatusOf(const Result<T>& result) {
  return result.ok() ? Status() : Status(result.error());
}

}  // namespace chronik
