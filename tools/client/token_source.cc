// SPDX-License-Identifier: Apache-2.0
#include "tools/client/token_source.h"

#include <algorithm>
#include <optional>

#include <chronik/sdk/credential_inputs.h>

#include "tools/client/aws_credentials.h"
#include "tools/client/failure.h"
#include "tools/client/msk_token.h"
#include "tools/client/token_endpoint.h"

namespace chronik::client {
namespace {

// The broker judges the expiry of such a token. This lifetime only tells librdkafka when to read the file again.
constexpr std::chrono::seconds kGivenTokenLifetime{30};

std::string GivenToken(const OAuthSettings& settings) try {
  if (settings.token_file.empty()) return settings.token;
  const std::string token = sdk::ReadTokenFile("the token file", settings.token_file);
  if (!IsBearerToken(token))
    throw NoToken("the token file " + settings.token_file + " must hold a token and nothing else");
  return token;
} catch (const std::exception& failure) {
  throw SecurityFailure(failure.what());
}

// A token ends with its credentials. Those that look expired are used anyway, because this clock may be ahead.
IssuedToken IssueMskToken(const AwsSettings& settings, const TokenLimits& limits) {
  constexpr std::chrono::seconds kLifetimeMin{20};
  const sdk::AwsCredentials credentials = LoadAwsCredentials(settings, limits);
  const auto now = std::chrono::system_clock::now();
  const auto left = credentials.expires_ns
                        ? std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(*credentials.expires_ns) -
                                                                   now.time_since_epoch())
                        : kMskTokenLifetime;
  return {SignMskToken(credentials.keys, settings.region, std::chrono::system_clock::to_time_t(now)),
          std::clamp(left, kLifetimeMin, kMskTokenLifetime)};
}

bool IsInterrupted(const TokenLimits& limits) { return limits.interrupted != nullptr && *limits.interrupted; }

}  // namespace

TokenSource::Token TokenSource::Get(std::chrono::milliseconds timeout, const std::atomic<bool>* interrupted) {
  using std::chrono::steady_clock;
  using std::chrono::system_clock;
  if (settings_.has_given_token()) return {GivenToken(settings_), system_clock::now() + kGivenTokenLifetime};
  const TokenLimits limits{steady_clock::now() + timeout, interrupted};
  std::unique_lock lock(mutex_);
  if (!cache_.HasToken(steady_clock::now())) AwaitRenewal(lock, limits);
  const bool renews = !renewing_ && cache_.IsDue(steady_clock::now());
  if (renews) Renew(lock, limits);
  const auto now = steady_clock::now();
  if (cache_.HasToken(now)) return {cache_.token(), system_clock::now() + (cache_.expires() - now)};
  throw SecurityFailure(failure_.empty() ? "no token has arrived in time"
                                         : failure_ + (renews ? "" : "; pausing before the next request"));
}

void TokenSource::Reject(const std::string& token) {
  const std::scoped_lock lock(mutex_);
  cache_.OnRejected(token, std::chrono::steady_clock::now());
}

void TokenSource::AwaitRenewal(std::unique_lock<std::mutex>& lock, const TokenLimits& limits) {
  constexpr std::chrono::milliseconds kSlice{100};
  while (renewing_ && !IsInterrupted(limits) && std::chrono::steady_clock::now() < limits.deadline)
    renewed_.wait_for(lock, kSlice);
}

void TokenSource::Renew(std::unique_lock<std::mutex>& lock, const TokenLimits& limits) {
  renewing_ = true;
  lock.unlock();
  std::optional<IssuedToken> issued;
  NoToken failure("");
  try {
    issued = settings_.aws ? IssueMskToken(*settings_.aws, limits) : RequestAccessToken(settings_, limits);
  } catch (const NoToken& refusal) {
    failure = refusal;
  } catch (const std::exception& error) {
    failure = NoToken(error.what());
  }
  lock.lock();
  renewing_ = false;
  renewed_.notify_all();
  failure_ = failure.what();
  if (issued) {
    cache_.OnIssued(issued->value, issued->lifetime, std::chrono::steady_clock::now());
  } else if (!IsInterrupted(limits)) {
    cache_.OnFailed(failure.retry_after(), std::chrono::steady_clock::now());
  }
}

}  // namespace chronik::client
