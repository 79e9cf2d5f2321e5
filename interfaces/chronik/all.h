/* SPDX-License-Identifier: Apache-2.0
 * chronik/all.h - every interface of the plugin ABI, for tools that look at all of them (bindgen, abidw). */
#ifndef CHRONIK_ALL_H
#define CHRONIK_ALL_H

#include "client_metrics.h"
#include "discovery.h"
#include "log_store.h"
#include "metrics_exporter.h"
#include "snapshot_sink.h"
#include "transport.h"

#if CHR_TARGET_MINOR >= 1
#include "authenticator.h"
#include "authorizer.h"
#endif

#if CHR_TARGET_MINOR >= 2
#include "link_source.h"
#endif

#if CHR_TARGET_MINOR >= 3
#include "topic_policy.h"
#include "validator.h"
#endif

#endif
