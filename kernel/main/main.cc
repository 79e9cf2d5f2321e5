// SPDX-License-Identifier: Apache-2.0
// chronikd.
#include <chronik/abi.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

#include "kernel/base/log.h"
#include "kernel/base/version.h"
#include "kernel/cluster/message_wire.h"
#include "kernel/config/explain.h"
#include "kernel/config/flags.h"
#include "kernel/main/check_files.h"
#include "kernel/main/check_plugins.h"
#include "kernel/main/glog_sink.h"
#include "kernel/main/machine.h"
#include "kernel/main/node.h"
#include "kernel/main/scratch_directory.h"
#include "kernel/main/setup.h"
#include "kernel/metadata/cluster_version.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/records/producer_state.h"
#include "kernel/replica/checkpoint.h"

namespace {

using chronik::config::CommandLine;

// sysexits.h
constexpr int kExitUsage = 64;
constexpr int kExitIoError = 74;
constexpr int kExitTryAgain = 75;
constexpr int kExitConfig = 78;

// Of a failed start: supervisors may start some of them again.
int ExitCodeFor(const chronik::Error& error) {
  using enum chronik::ErrorCode;
  switch (error.code) {
    case kStorage:
    case kNoSpace:
    case kCorrupt: return kExitIoError;
    case kLeaderNotAvailable:
    case kNotController:
    case kShuttingDown:
    case kTimedOut:
    case kOverloaded: return kExitTryAgain;
    default: return kExitConfig;
  }
}

chronik::main::Node* g_node = nullptr;

void OnStopSignal(int) {
  if (g_node != nullptr) g_node->RequestStop();
}

int Refuse(const chronik::Error& error, int code) {
  std::cerr << "chronikd: " << error.message << "\n";
  return code;
}

int Print(const chronik::Result<std::string>& text) {
  if (!text.ok()) return Refuse(text.error(), kExitConfig);
  std::cout << *text;
  return 0;
}

// Prints the newest versions of the formats. Any change to a format, even a new field, raises one, behind a new cluster
// version. Log stores have versions of their own.
void PrintFormats() {
  std::cout << "metadata snapshot   " << chronik::metadata::kSnapshotFormat << "\n"
            << "replica checkpoint  " << chronik::replica::kCheckpointVersion << "\n"
            << "producer state      " << chronik::records::kProducerStateVersion << "\n"
            << "peer frames         " << int{chronik::cluster::kFrameVersion} << "\n"
            << "plugin ABI epoch    " << CHR_ABI_EPOCH << "\n"
            << "cluster versions    " << chronik::metadata::kOldestClusterVersion << " to "
            << chronik::metadata::kNewestClusterVersion << "\n";
}

int RefuseHazards(const chronik::main::Setup& setup) {
  for (const std::string& hazard : setup.hazards) std::cerr << "chronikd: " << hazard << "\n";
  return kExitConfig;
}

// Logs and the files of plugins hold names and records, so other users get no file of a node, whatever the umask.
void KeepFilesFromOtherUsers() { ::umask(::umask(S_IRWXO) | S_IRWXO); }

int Serve(chronik::main::Setup setup, bool prints_address) {
  if (!setup.hazards.empty()) return RefuseHazards(setup);
  KeepFilesFromOtherUsers();
  chronik::main::RaiseOpenFileLimit();
  if (prints_address) chronik::main::KeepLogsOffStandardOutput();
  if (const chronik::Status logging = chronik::main::StartLogging(setup.settings.log); !logging.ok())
    return Refuse(logging.error(), ExitCodeFor(logging.error()));
  CHRONIK_LOG(kInfo) << "starting chronikd " << chronik::VersionWithCommit();
  for (const std::string& warning : setup.warnings) CHRONIK_LOG(kWarn) << warning;
  chronik::main::Node node(std::move(setup));
  g_node = &node;
  struct sigaction action{};
  action.sa_handler = &OnStopSignal;
  for (const int signal : {SIGTERM, SIGINT}) sigaction(signal, &action, nullptr);
  struct sigaction before{};
  sigaction(SIGHUP, nullptr, &before);
  if (before.sa_handler != SIG_IGN) sigaction(SIGHUP, &action, nullptr);  // else it was started by nohup
  std::signal(SIGPIPE, SIG_IGN);
  // Threads of a plugin that did not stop may use the node and their own statics until the process is gone.
  const auto end = [](bool all_stopped, int code) {
    if (!all_stopped) ::_exit(code);
    g_node = nullptr;
    return code;
  };
  if (const chronik::Status started = node.Start(); !started.ok()) {
    CHRONIK_LOG(kError) << "cannot start: " << started.error();
    const bool all_stopped = node.Stop();
    return end(all_stopped, node.exit_code() != 0 ? node.exit_code() : ExitCodeFor(started.error()));
  }
  if (prints_address && !node.address().empty()) std::cout << node.address() << std::endl;
  const int code = node.WaitForStop();
  CHRONIK_LOG(kInfo) << "stopping";
  const bool all_stopped = node.Stop();
  CHRONIK_LOG(kInfo) << "stopped";
  return end(all_stopped, code == 0 && node.stop_is_unfinished() ? kExitTryAgain : code);
}

// Else the first files that are opened get the numbers of the closed ones, and log lines go there.
void OpenStandardStreams() {
  int file = STDIN_FILENO;
  while (file >= 0 && file <= STDERR_FILENO) file = ::open("/dev/null", O_RDWR);
  if (file >= 0) ::close(file);
}

int Run(int argc, char** argv) {
  auto command_line = chronik::config::ParseCommandLine(argc, argv);
  if (!command_line.ok()) return Refuse(command_line.error(), kExitUsage);
  const chronik::config::Schema& schema = chronik::config::ProgramSchema();
  switch (command_line->action) {
    case CommandLine::Action::kHelp: return Print(chronik::config::HelpText());
    case CommandLine::Action::kVersion: std::cout << "chronikd " << chronik::VersionWithCommit() << "\n"; return 0;
    case CommandLine::Action::kVersionCompat: PrintFormats(); return 0;
    case CommandLine::Action::kListPlugins: return Print(chronik::main::ListPlugins(*command_line, schema));
    case CommandLine::Action::kGenerateConfigDocs: return Print(chronik::main::GenerateManual(*command_line, schema));
    case CommandLine::Action::kServe:
    case CommandLine::Action::kCheckConfig:
    case CommandLine::Action::kExplain:
    case CommandLine::Action::kPrintConfig: break;
  }
  chronik::main::ScratchDirectory scratch;
  if (command_line->dev) {
    const auto directory = scratch.Create();
    if (!directory.ok()) return Refuse(directory.error(), kExitIoError);
    command_line->overrides["data-dir"] = *directory;
  }
  auto setup = chronik::main::SetUp(*command_line, schema);
  if (!setup.ok()) return Refuse(setup.error(), kExitConfig);
  switch (command_line->action) {
    case CommandLine::Action::kCheckConfig:
      if (!setup->hazards.empty()) return RefuseHazards(*setup);
      for (const std::string& warning : setup->warnings) std::cerr << "chronikd: warning: " << warning << "\n";
      if (const chronik::Status taken = chronik::main::CheckPlugins(*setup); !taken.ok())
        return Refuse(taken.error(), kExitConfig);
      // The user who checks may lack the files, or the right to read the keys.
      for (const std::string& problem : chronik::main::FileProblems(*setup))
        std::cerr << "chronikd: warning: " << problem << "\n";
      std::cout << "the configuration is valid\n";
      return 0;
    case CommandLine::Action::kExplain: return Print(chronik::config::Explain(setup->config, command_line->argument));
    case CommandLine::Action::kPrintConfig: return Print(chronik::config::PrintConfig(setup->config));
    default: return Serve(*std::move(setup), command_line->dev);
  }
}

}  // namespace

int main(int argc, char** argv) {
  OpenStandardStreams();
  const int code = Run(argc, argv);
  if (code == 0 && !std::cout.flush())
    return Refuse({chronik::ErrorCode::kStorage, "cannot write to standard output"}, kExitIoError);
  return code;
}
