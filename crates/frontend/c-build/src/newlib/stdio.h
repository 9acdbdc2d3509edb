/* SPDX-License-Identifier: Apache-2.0 */
/* newlib's macros read the state of the library and of its streams. */
#include_next <stdio.h>
#if defined __NEWLIB__ && !defined __PICOLIBC__
#undef stdin
#undef stdout
#undef stderr
#undef clearerr
#undef feof
#undef ferror
#undef fileno
#undef getc
#undef getchar
#undef putc
#undef putchar
extern FILE *stdin, *stdout, *stderr;
#define stdin stdin
#define stdout stdout
#define stderr stderr
#endif
