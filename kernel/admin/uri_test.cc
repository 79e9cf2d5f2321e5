// SPDX-License-Identifier: Apache-2.0
// Goal: a target is decoded once, and is refused only if it is ambiguous. Method: SplitTarget on fixed texts.
#include "kernel/admin/uri.h"

#include <gtest/gtest.h>

namespace chronik::admin {
namespace {

TEST(SplitTarget, DecodesOnceAndKeepsThePlusSign) {
  const Request request = SplitTarget("/a+b%20c%2541?x=1+2%2f%41&flag&=3").value_or(Request());
  EXPECT_EQ(request.path, "/a+b c%41");
  EXPECT_EQ(request.query, (decltype(request.query){{"flag", ""}, {"x", "1+2/A"}}));
}

TEST(SplitTarget, AcceptsWhatCurlSendsUnescaped) {
  const Request request = SplitTarget("/grün|{1}?host=[::1]").value_or(Request());
  EXPECT_EQ(request.path, "/grün|{1}");
  EXPECT_EQ(request.query, (decltype(request.query){{"host", "[::1]"}}));
}

TEST(SplitTarget, RefusesBrokenEscapesNulAndAnEscapedSeparator) {
  for (const char* target : {"/%", "/%4", "/abc%", "/abc%4", "/%4g", "/%41%", "/%00", "/a%2fb", "/?%=1", "/?x=%00"})
    EXPECT_FALSE(SplitTarget(target).has_value()) << target;
}

}  // namespace
}  // namespace chronik::admin
