/* SPDX-License-Identifier: Apache-2.0 */
/* newlib's errno, under the name that glibc gives it. */
#include_next <errno.h>
#if defined __NEWLIB__ && defined errno
#undef errno
int *__errno_location(void);
#define errno (*__errno_location())
#endif
