// SPDX-License-Identifier: Apache-2.0
// The content of a transport's secret_file.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <chronik/sdk/secret_file.h>

CHRONIK_SDK_BEGIN

struct ClusterSecretFile {
  static constexpr size_t kSecretBytesMin = 16;

  std::vector<std::string> secrets;  // the first is offered, all are accepted
  std::string warning;               // or empty

  // Throws Error(CHR_E_CONFIG).
  static ClusterSecretFile Read(const std::string& path) {
    constexpr size_t kFileBytesMax = 4096;
    const auto unusable = [&](const std::string& why) {
      return UnusableFile("secret_file", path, why + "; make a secret with `openssl rand -base64 32`");
    };
    const std::string bytes = ReadKeyFile("secret_file", path, kFileBytesMax);
    const std::vector<std::string> literal = FilledLines(bytes);
    const std::vector<std::string> lines =
        FilledLines(bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
    const std::vector<std::string> plain = WithoutComments(lines);
    if (plain.empty() || plain.size() > 2)
      throw unusable("the file must have one or two lines, and has " + std::to_string(plain.size()));
    const auto is_short = [](const std::string& secret) { return secret.size() < kSecretBytesMin; };
    const bool valid_literally = literal.size() <= 2 && std::ranges::none_of(literal, is_short);
    if (!valid_literally && std::ranges::any_of(plain, is_short))
      throw unusable("a secret must have at least " + std::to_string(kSecretBytesMin) + " bytes");
    ClusterSecretFile file;
    // Release 0.5.0 offers the first line as it is stored, with a byte order mark.
    if (valid_literally && lines.front() == plain.front()) file.secrets.push_back(literal.front());
    for (const std::string& secret : plain)
      file.secrets.insert(file.secrets.end(), {secret, std::string(kByteOrderMark) + secret});
    if (plain.front().starts_with('#')) {
      file.warning =
          unusable(
              "the secret begins with '#', like a comment. Replace the file on all nodes, which keeps open connections")
              .what();
    }
    return file;
  }
};

CHRONIK_SDK_END
