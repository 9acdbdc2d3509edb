# SPDX-License-Identifier: Apache-2.0
# <string.h>, <strings.h>, <libgen.h> and <ctype.h>.

# Memory
memcpy(to, from, size): reads from[size]; writes to[size]; requires disjoint(to[size], from[size]);
    returns to; keeps errno; inspects nothing of from
mempcpy(to, from, size): reads from[size]; writes to[size]; requires disjoint(to[size], from[size]);
    returns into to; keeps errno; inspects nothing of from
memmove(to, from, size): reads from[size]; writes to[size]; returns to; keeps errno;
    inspects nothing of from
memccpy(to, from, byte, size): may read from[size]; may write to[size]; returns null or into to;
    keeps errno
memset(to, byte, size): writes to[size]; returns to; keeps errno
memcmp(left, right, size): reads left[size]; reads right[size]; keeps errno
memchr(bytes, byte, size): may read bytes[size]; returns null or into bytes; keeps errno
memrchr(bytes, byte, size): reads bytes[size]; returns null or into bytes; keeps errno
rawmemchr(bytes, byte): unsupported "a search without a bound"; returns into bytes
memmem(bytes, size, wanted, length): reads bytes[size]; reads wanted[length];
    returns null or into bytes; keeps errno
memfrob(bytes, size): updates bytes[size]; returns bytes; keeps errno
bcopy(from, to, size): reads from[size]?; writes to[size]?; keeps errno; inspects nothing of from
bcmp(left, right, size): reads left[size]?; reads right[size]?; keeps errno
bzero, explicit_bzero(to, size): writes to[size]?; keeps errno
ffs(value): returns 0..32; keeps errno
ffsl, ffsll(value): returns 0..64; keeps errno

# Copying
strcpy(to, from): reads string from; writes string to[strlen(from) + 1];
    requires disjoint(to[strlen(from) + 1], from[strlen(from) + 1]); returns to; keeps errno
stpcpy(to, from): reads string from; writes string to[strlen(from) + 1];
    requires disjoint(to[strlen(from) + 1], from[strlen(from) + 1]); returns into to; keeps errno
strncpy(to, from, size): reads string from[size]; writes to[size]; returns to; keeps errno;
    when strnlen(from, size) < size { requires disjoint(to[size], from[strnlen(from, size) + 1]) };
    otherwise { requires disjoint(to[size], from[size]) }
stpncpy(to, from, size): reads string from[size]; writes to[size]; returns into to; keeps errno;
    when strnlen(from, size) < size { requires disjoint(to[size], from[strnlen(from, size) + 1]) };
    otherwise { requires disjoint(to[size], from[size]) }
strcat(to, from): reads string to; reads string from;
    writes string to[strlen(to) + strlen(from) + 1];
    requires disjoint(to[strlen(to) + strlen(from) + 1], from[strlen(from) + 1]); returns to;
    keeps errno
strncat(to, from, size): reads string to; reads string from[size];
    writes string to[strlen(to) + strnlen(from, size) + 1]; returns to; keeps errno;
    when strnlen(from, size) < size {
        requires disjoint(to[strlen(to) + strnlen(from, size) + 1],
            from[strnlen(from, size) + 1]) };
    otherwise { requires disjoint(to[strlen(to) + size + 1], from[size]) }
strlcpy(to, from, size): reads string from; may write to[size]?; returns strlen(from)..strlen(from);
    keeps errno
strlcat(to, from, size): reads string from; may write to[size]?; keeps errno
strdup(text): reads string text; returns null or new string
strndup(text, size): reads string text[size]; returns null or new string
strfry(text): reads string text; writes text[strlen(text)]; returns text
strxfrm(to, from, size): reads string from; writes string to[size]? if result < size
strxfrm_l(to, from, size, locale): reads string from; writes string to[size]? if result < size;
    uses handle locale_t locale

# Comparing and searching
strlen(text): reads string text; returns strlen(text)..strlen(text); keeps errno
strnlen(text, size): reads string text[size]; returns 0..size; keeps errno
strcmp, strcasecmp, strverscmp(left, right): reads string left; reads string right; keeps errno
strncmp, strncasecmp(left, right, size): may read string left[size]; may read string right[size];
    keeps errno
strcoll(left, right): reads string left; reads string right
strcoll_l, strcasecmp_l(left, right, locale): reads string left; reads string right;
    uses handle locale_t locale
strncasecmp_l(left, right, size, locale): may read string left[size]; may read string right[size];
    uses handle locale_t locale
strchr, strrchr, index, rindex(text, character): reads string text; returns null or into text;
    keeps errno
strchrnul(text, character): reads string text; returns into text; keeps errno
strspn, strcspn(text, set): reads string text; reads string set; returns 0..strlen(text);
    keeps errno
strpbrk, strstr, strcasestr(text, wanted): reads string text; reads string wanted;
    returns null or into text; keeps errno

# Splitting. A null text continues in the text of an earlier call.
strtok(text, delimiters): reads string delimiters;
    when text != 0 { reads string text; may write text[strlen(text)];
        keeps writable text[strlen(text)]; returns null or into text };
    otherwise { unchecked "the rest of the text of an earlier call"; returns any }
strtok_r(text, delimiters, rest): reads string delimiters; keeps errno;
    when text != 0 { reads string text; may write text[strlen(text)];
        stores null or into text in *rest; returns null or into text };
    otherwise { reads *rest; reads string (*rest); may write (*rest)[strlen(*rest)];
        stores null or into (*rest) in *rest; returns null or into (*rest) }
strsep(rest, delimiters): reads *rest; reads string delimiters; keeps errno;
    when *rest != 0 { reads string (*rest); may write (*rest)[strlen(*rest)];
        stores null or into (*rest) in *rest; returns into (*rest) };
    otherwise { returns null }

# Messages. With _GNU_SOURCE, `strerror_r` returns a pointer and need not use the buffer. Where it
# is declared to return a number, the entry of `__xpg_strerror_r` applies.
strerror(error): returns static string; lends strerror; lends locale; invalidates strerror; glibc
strerror_l(error, locale): uses handle locale_t locale; returns null or static string;
    lends strerror; lends locale; invalidates strerror
strerror_r(error, text, size): may write text[size]; returns text or static string; glibc
__xpg_strerror_r(error, text, size): writes string text[size] if result == 0
strerrorname_np, strerrordesc_np, sigabbrev_np, sigdescr_np(number): returns null or static string
strsignal(signal): returns static string; lends strsignal; lends locale; invalidates strsignal

# Paths. <libgen.h> renames `basename` to the variant of POSIX, which may shorten its argument.
basename(path): reads string path; returns into path; keeps errno; glibc
__xpg_basename, dirname(path): keeps errno;
    when path != 0 { reads string path; may write path[strlen(path)];
        returns into path or static string };
    otherwise { returns static string }

# Characters. glibc's tables include every value of `char`.
isalnum, isalpha, isblank, iscntrl, isdigit, isgraph, islower, isprint, ispunct, isspace, isupper,
    isxdigit(character): requires character >= -128 && character <= 255; keeps errno
tolower, toupper, _tolower, _toupper(character): requires character >= -128 && character <= 255;
    returns -128..255; keeps errno
isalnum_l, isalpha_l, isblank_l, iscntrl_l, isdigit_l, isgraph_l, islower_l, isprint_l, ispunct_l,
    isspace_l, isupper_l, isxdigit_l, tolower_l, toupper_l(character, locale):
    requires character >= -128 && character <= 255; uses handle locale_t locale; keeps errno
isascii(character): keeps errno
toascii(character): returns 0..127; keeps errno
__ctype_b_loc, __ctype_tolower_loc, __ctype_toupper_loc(): returns static object; keeps errno

alias memset_explicit = memset
alias __mempcpy = mempcpy
alias __stpcpy = stpcpy
alias __stpncpy = stpncpy
alias __strtok_r = strtok_r
alias __strdup = strdup
alias __strndup = strndup
