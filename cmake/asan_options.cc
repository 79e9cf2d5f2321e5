// SPDX-License-Identifier: Apache-2.0
// AddressSanitizer's defaults, linked into every program that is built with it. ASAN_OPTIONS overrides them.

// If a plugin's thread-local storage starts 16 bytes into a page, GCC 12's runtime reads its bounds from a header that
// glibc does not write, and the leak check crashes: https://github.com/google/sanitizers/issues/1322. Without the
// interceptor the check still scans that storage, as memory of the dynamic linker.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the runtime looks for this name
extern "C" const char* __asan_default_options() { return "intercept_tls_get_addr=0"; }
