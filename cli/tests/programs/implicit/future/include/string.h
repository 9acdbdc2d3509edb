// SPDX-License-Identifier: Apache-2.0
void memfuture(char *);
