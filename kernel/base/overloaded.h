// SPDX-License-Identifier: Apache-2.0
// Combines lambdas into one visitor for std::visit.
#pragma once

namespace chronik {

template <class... Visitors>
struct Overloaded : Visitors... {
  using Visitors::operator()...;
};

template <class... Visitors>
Overloaded(Visitors...) -> Overloaded<Visitors...>;

}  // namespace chronik
