# SPDX-License-Identifier: Apache-2.0
# <wchar.h>, <wctype.h> and <uchar.h>. Sizes count wide characters. MB_LEN_MAX is 16.

struct __mbstate_t: inspects __count

# Copying
wmemcpy(to, from, count): reads from[count]?; writes to[count]?;
    requires disjoint(to[count], from[count]); returns to; keeps errno; inspects nothing of from
wmempcpy(to, from, count): reads from[count]?; writes to[count]?;
    requires disjoint(to[count], from[count]); returns into to; keeps errno;
    inspects nothing of from
wmemmove(to, from, count): reads from[count]?; writes to[count]?; returns to; keeps errno;
    inspects nothing of from
wmemset(to, character, count): writes to[count]?; returns to; keeps errno
wcscpy(to, from): reads string from; writes string to[strlen(from) + 1];
    requires disjoint(to[strlen(from) + 1], from[strlen(from) + 1]); returns to; keeps errno
wcpcpy(to, from): reads string from; writes string to[strlen(from) + 1];
    requires disjoint(to[strlen(from) + 1], from[strlen(from) + 1]); returns into to; keeps errno
wcsncpy(to, from, count): reads string from[count]; writes to[count];
    returns to; keeps errno;
    when strnlen(from, count) < count {
        requires disjoint(to[count], from[strnlen(from, count) + 1]) };
    otherwise { requires disjoint(to[count], from[count]) }
wcpncpy(to, from, count): reads string from[count]; writes to[count];
    returns into to; keeps errno;
    when strnlen(from, count) < count {
        requires disjoint(to[count], from[strnlen(from, count) + 1]) };
    otherwise { requires disjoint(to[count], from[count]) }
wcscat(to, from): reads string to; reads string from;
    writes string to[strlen(to) + strlen(from) + 1];
    requires disjoint(to[strlen(to) + strlen(from) + 1], from[strlen(from) + 1]); returns to;
    keeps errno
wcsncat(to, from, count): reads string to; reads string from[count];
    writes string to[strlen(to) + strnlen(from, count) + 1];
    returns to; keeps errno;
    when strnlen(from, count) < count {
        requires disjoint(to[strlen(to) + strnlen(from, count) + 1],
            from[strnlen(from, count) + 1]) };
    otherwise { requires disjoint(to[strlen(to) + count + 1], from[count]) }
wcslcpy, wcslcat(to, from, count): reads string from; may write to[count]?; keeps errno
wcsdup(text): reads string text; returns null or new string
wcsxfrm(to, from, count): reads string from; writes string to[count]? if result < count
wcsxfrm_l(to, from, count, locale): reads string from; writes string to[count]? if result < count;
    uses handle locale_t locale

# Comparing and searching
wcslen(text): reads string text; returns strlen(text)..strlen(text); keeps errno
wcsnlen(text, count): reads string text[count]; returns 0..count; keeps errno
wmemcmp(left, right, count): reads left[count]?; reads right[count]?; keeps errno;
    may inspect all of left; may inspect all of right
wmemchr(text, character, count): may read text[count]?; returns null or into text; keeps errno
wcscmp, wcscasecmp(left, right): reads string left; reads string right; keeps errno
wcsncmp, wcsncasecmp(left, right, count): may read string left[count]; may read string right[count];
    keeps errno
wcscoll(left, right): reads string left; reads string right
wcscoll_l, wcscasecmp_l(left, right, locale): reads string left; reads string right;
    uses handle locale_t locale
wcsncasecmp_l(left, right, count, locale): may read string left[count];
    may read string right[count]; uses handle locale_t locale
wcschr, wcsrchr(text, character): reads string text; returns null or into text; keeps errno
wcschrnul(text, character): reads string text; returns into text; keeps errno
wcsspn, wcscspn(text, set): reads string text; reads string set; returns 0..strlen(text);
    keeps errno
wcspbrk, wcsstr, wcswcs(text, wanted): reads string text; reads string wanted;
    returns null or into text; keeps errno
wcstok(text, delimiters, rest): reads string delimiters;
    when text != 0 { reads string text; may write text[strlen(text)];
        stores null or into text in *rest; returns null or into text };
    when *rest != 0 { reads *rest; reads string (*rest); may write (*rest)[strlen(*rest)];
        stores null or into (*rest) in *rest; returns null or into (*rest) };
    otherwise { reads *rest; returns null }
wcwidth(character): returns -1..
wcswidth(text, count): may read string text[count]; returns -1..

# Numbers and times
wcstod, wcstof, wcstold(text, end): reads string text; stores into text in *end?
wcstod_l, wcstof_l, wcstold_l(text, end, locale): reads string text; stores into text in *end?;
    uses handle locale_t locale
wcstol, wcstoll, wcstoul, wcstoull, wcstoimax, wcstoumax(text, end, base): reads string text;
    stores into text in *end? if base == 0 || base >= 2 && base <= 36
wcstol_l, wcstoll_l, wcstoul_l, wcstoull_l(text, end, base, locale): reads string text;
    stores into text in *end? if base == 0 || base >= 2 && base <= 36; uses handle locale_t locale
wcsftime(text, count, format, parts): writes string text[count]? if result > 0; reads string format;
    reads *parts; may read string parts->tm_zone?; sets tzname; sets timezone; sets daylight;
    when count > 0 { returns 0..count - 1 }; otherwise { returns any };
    inspects conversions(format) of parts

# Conversions. A result of type `size_t` may be one of the codes -1, -2 and -3.
btowc(byte):
wctob(character): returns -128..255
mbsinit(state): reads *state?; keeps errno
# Without a state, each function has one of its own.
mbrlen, __mbrlen(text, size, state): when state == 0 { updates state own };
    may read string text?[size]; updates *state?
mbrtowc, mbrtoc8, mbrtoc16, mbrtoc32(wide, text, size, state):
    when state == 0 { updates state own }; may write *wide?; may read string text?[size];
    updates *state?
wcrtomb, c8rtomb, c16rtomb, c32rtomb(text, wide, state): when state == 0 { updates state own };
    may write text?[16]; updates *state?
mbsrtowcs, wcsrtombs(to, from, count, state): when state == 0 { updates state own }; reads *from;
    may read string (*from); updates *state?;
    when to != 0 { may write to[count]; stores null or into (*from) in *from }
mbsnrtowcs, wcsnrtombs(to, from, limit, count, state): when state == 0 { updates state own };
    reads *from; may read string (*from)[limit]; updates *state?;
    when to != 0 { may write to[count]; stores null or into (*from) in *from }

# Streams
fwide(stream, mode): uses stream stream; changes streams
fgetwc, getwc(stream): uses stream stream; changes streams; glibc
getwchar(): changes streams; glibc
ungetwc(character, stream): uses stream stream; changes streams
fgetws(line, count, stream): uses stream stream; writes string line[count]?; returns null or line;
    changes streams; glibc
fputwc, putwc(character, stream): uses stream stream
putwchar(character):
fputws(text, stream): reads string text; uses stream stream; returns -1..
wprintf(format, ...): prints format
fwprintf(stream, format, ...): uses stream stream; prints format
swprintf(text, count, format, ...): writes string text[count]? if result >= 0; prints format
vwprintf(format, arguments): prints format
vfwprintf(stream, format, arguments): uses stream stream; prints format
vswprintf(text, count, format, arguments): writes string text[count]? if result >= 0; prints format
wscanf(format, ...): scans format; returns -1..; changes streams
fwscanf(stream, format, ...): uses stream stream; scans format; returns -1..; changes streams
swscanf(text, format, ...): reads string text; scans format; returns -1..
vwscanf(format, arguments): scans format; returns -1..; changes streams
vfwscanf(stream, format, arguments): uses stream stream; scans format; returns -1..; changes streams
vswscanf(text, format, arguments): reads string text; scans format; returns -1..

# Classes of characters
iswalnum, iswalpha, iswblank, iswcntrl, iswgraph, iswlower, iswprint, iswpunct, iswspace, iswupper,
    towlower, towupper(character): keeps errno; glibc
iswdigit, iswxdigit(character): keeps errno
iswalnum_l, iswalpha_l, iswblank_l, iswcntrl_l, iswdigit_l, iswgraph_l, iswlower_l, iswprint_l,
    iswpunct_l, iswspace_l, iswupper_l, iswxdigit_l, towlower_l, towupper_l(character, locale):
    uses handle locale_t locale; keeps errno
wctype, wctrans(name): reads string name; returns any
wctype_l, wctrans_l(name, locale): reads string name; uses handle locale_t locale; returns any
iswctype, towctrans(character, descriptor):
    when descriptor != 0 { unchecked "the descriptor of a class or a mapping" }
iswctype_l, towctrans_l(character, descriptor, locale): uses handle locale_t locale;
    when descriptor != 0 { unchecked "the descriptor of a class or a mapping" }

alias fgetwc_unlocked = fgetwc
alias getwc_unlocked = getwc
alias getwchar_unlocked = getwchar
alias fgetws_unlocked = fgetws
alias fputwc_unlocked = fputwc
alias putwc_unlocked = putwc
alias putwchar_unlocked = putwchar
alias fputws_unlocked = fputws
