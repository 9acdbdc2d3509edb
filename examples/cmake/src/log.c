// SPDX-License-Identifier: Apache-2.0
#include <syslog.h>

#include "frame.h"

void frame_log(const char *message) { syslog(LOG_WARNING, "%s", message); }
