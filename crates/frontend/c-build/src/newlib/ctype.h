/* SPDX-License-Identifier: Apache-2.0 */
/* newlib's macros index a table that exists only in its binary. */
#include_next <ctype.h>
#ifdef __NEWLIB__
#undef isalnum
#undef isalpha
#undef isblank
#undef iscntrl
#undef isdigit
#undef isgraph
#undef islower
#undef isprint
#undef ispunct
#undef isspace
#undef isupper
#undef isxdigit
#undef tolower
#undef toupper
#endif
