// SPDX-License-Identifier: Apache-2.0
// The version of this build. Its one source is project() in the top CMakeLists.txt, which defines CHRONIK_VERSION.
#pragma once

#include <string>

namespace chronik {

// The abbreviated commit, followed by "-dirty" if tracked files differed from it; "unknown" if the source does not say.
// It is in the library chronik_version, so that a new commit links only the programs again.
const char* SourceCommit();

// For people, as in "1.2.3 (commit 0123abc)".
inline std::string VersionWithCommit() { return std::string(CHRONIK_VERSION " (commit ") + SourceCommit() + ")"; }

}  // namespace chronik
