# SPDX-License-Identifier: Apache-2.0
# <stdlib.h>, <malloc.h>, <alloca.h>, <inttypes.h>, <assert.h> and <errno.h>. PATH_MAX is 4096 and
# MB_LEN_MAX is 16.

# Memory
malloc, valloc(size): returns null or new [size]
calloc(count, size): returns null or new [count * size]
realloc(old, size): frees old? if result != 0 || size == 0; returns null or new [size]
reallocarray(old, count, size): frees old? if result != 0 || count == 0 || size == 0;
    returns null or new [count * size]
free(object): frees object?
free_sized(object, size): frees object?; when object != 0 { requires size == sizeof_block(object) }
free_aligned_sized(object, alignment, size): frees object?;
    when object != 0 { requires size == sizeof_block(object); requires alignment != 0;
        requires (alignment & (alignment - 1)) == 0 }
memalignment(object): keeps errno; when object == 0 { returns 0 }; otherwise { returns 1.. }
aligned_alloc(alignment, size): requires alignment != 0;
    requires (alignment & (alignment - 1)) == 0; requires (size & (alignment - 1)) == 0;
    returns null or new [size]
memalign(alignment, size): requires alignment != 0; requires (alignment & (alignment - 1)) == 0;
    returns null or new [size]
posix_memalign(object, alignment, size): stores null or new [size] in *object if result == 0;
    returns 0..
pvalloc(size): unsupported "an allocation of whole pages"
alloca(size): unsupported "an allocation on the stack through a pointer to 'alloca'"
malloc_usable_size(object): unsupported "the use of memory beyond the requested size"
malloc_trim(padding): returns 0..1
mallopt(parameter, value): returns 0..1
mallinfo, mallinfo2, malloc_stats():
malloc_info(options, stream): uses stream stream

# The end of the process
abort(): never returns
exit(status): exits
_Exit(status): never returns
quick_exit(status): unsupported "the handlers of 'quick_exit'"; never returns
atexit, at_quick_exit(handler): calls later handler()
on_exit(handler, argument): keeps argument; calls later handler(any, argument)
__cxa_atexit(handler, argument, module): keeps argument; keeps module; calls later handler(argument)
__assert_fail(assertion, file, line, function): reads string assertion; reads string file;
    reads string function?; never returns
__assert_perror_fail(error, file, line, function): reads string file; reads string function?;
    never returns
__assert(assertion, file, line): reads string assertion; reads string file; never returns
__assert_rtn(function, file, line, assertion): never returns
__stack_chk_fail, __chk_fail(): never returns
__fortify_fail(message): reads string message; never returns
__errno_location(): unsupported "the address of 'errno' through a pointer to a function"

# The environment. A value may lie in a string that the program has given to `putenv`.
getenv, secure_getenv(name): reads string name; returns any
setenv(name, value, overwrite): reads string name; reads string value; returns -1..0; sets environ;
    changes environment; glibc
unsetenv(name): reads string name; returns -1..0; sets environ; changes environment; glibc
putenv(assignment): reads string assignment; keeps readable string assignment; sets environ;
    changes environment; glibc
clearenv(): sets environ; changes environment
system(command): reads string command?
getsubopt(options, tokens, value): reads string (*options); may write (*options)[strlen(*options)];
    reads *options; reads strings tokens; stores into (*options) in *options;
    stores null or into (*options) in *value if strlen(*options) > 0; returns -1..
getloadavg(loads, count): writes loads[count]?; returns -1..3

# Numbers. With an invalid base, glibc does not store the end.
atoi, atol, atoll, atof(text): reads string text
strtod, strtof, strtold(text, end): reads string text; stores into text in *end?
strtod_l, strtof_l, strtold_l(text, end, locale): reads string text; stores into text in *end?;
    uses handle locale_t locale
strtol, strtoll, strtoul, strtoull, strtoimax, strtoumax, strtoq, strtouq(text, end, base):
    reads string text; stores into text in *end? if base == 0 || base >= 2 && base <= 36
strtol_l, strtoll_l, strtoul_l, strtoull_l(text, end, base, locale): reads string text;
    stores into text in *end? if base == 0 || base >= 2 && base <= 36; uses handle locale_t locale
strfromd, strfromf, strfroml(text, size, format, value): reads string format;
    writes string text[size]? if result >= 0 && size > 0
ecvt, fcvt, qecvt, qfcvt(value, digits, point, sign): writes *point; writes *sign;
    returns null or static string; lends digits; invalidates digits
gcvt, qgcvt(value, digits, text): returns text;
    when digits > 0 { may write text[digits + 32] }; otherwise { may write text[32] }
a64l(text): may read string text[6]
l64a(value): returns static string[6]
rpmatch(answer): reads string answer; returns -1..1
abs, labs, llabs, imaxabs(value): keeps errno
uabs, ulabs, ullabs, umaxabs, uimaxabs(value): keeps errno; when value >= 0 { returns value };
    when value >= -0x7fffffffffffffff { returns -value }; otherwise { returns 0x8000000000000000 }
div, ldiv, lldiv, imaxdiv(dividend, divisor): unsupported "a call of 'div' through a pointer"

# Random numbers
rand, random, lrand48(): returns 0..2147483647
mrand48(): returns -2147483648..2147483647
drand48():
srand, srandom, srand48(seed):
rand_r(seed): updates *seed; returns 0..2147483647
erand48(state): updates state[3]
nrand48(state): updates state[3]; returns 0..2147483647
jrand48(state): updates state[3]; returns -2147483648..2147483647
seed48(seed): reads seed[3]; returns any
lcong48(parameters): reads parameters[7]
initstate(seed, state, size): writes state[size]; keeps writable state[size]; returns any
setstate(state): keeps writable state[8]; unsupported "a state of 'random' whose size is unknown"
arc4random():
arc4random_uniform(bound): when bound > 0 { returns 0..bound - 1 }; otherwise { returns 0 }
arc4random_buf(buffer, size): writes buffer[size]?

# Searching and sorting
qsort(base, count, size, compare): updates base[count * size]; calls compare(into base, into base);
    inspects nothing of base
qsort_r(base, count, size, compare, argument): updates base[count * size];
    calls compare(into base, into base, argument); inspects nothing of base
bsearch(key, base, count, size, compare): reads key[0]; may read base[count * size];
    calls compare(key, into base); returns null or into base; inspects nothing of base

# Multibyte characters
__ctype_get_mb_cur_max(): returns 1..16; keeps errno
mblen(text, size): may read string text?[size]; returns -1..
mbtowc(wide, text, size): may write *wide?; may read string text?[size]; returns -1..
wctomb(text, wide): may write text?[16]; returns -1..16
mbstowcs(wide, text, count): may write wide?[count]; may read string text
wcstombs(text, wide, size): may write text?[size]; may read string wide

# Files and terminals
mkstemp(template): reads string template; writes template[strlen(template)]; returns -1..;
    changes descriptors
mkostemp, mkstemps(template, option): reads string template; writes template[strlen(template)];
    returns -1..; changes descriptors
mkostemps(template, suffix, flags): reads string template; writes template[strlen(template)];
    returns -1..; changes descriptors
mkdtemp, mktemp(template): reads string template; writes template[strlen(template)];
    returns null or template
realpath(path, resolved): reads string path?;
    when resolved != 0 { writes string resolved[4096]; returns null or resolved };
    otherwise { returns null or new string }; glibc
canonicalize_file_name(path): reads string path; returns null or new string
posix_openpt(flags): returns -1..; changes descriptors
getpt(): returns -1..; changes descriptors
grantpt, unlockpt(file): returns -1..0
ptsname(file): returns null or static string
ptsname_r(file, name, size): writes string name[size] if result == 0
setkey(key): reads key[64]

alias mkstemp64 = mkstemp
alias mkostemp64 = mkostemp
alias mkstemps64 = mkstemps
alias mkostemps64 = mkostemps
