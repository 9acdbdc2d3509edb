# SPDX-License-Identifier: Apache-2.0
# <locale.h>, <langinfo.h>, <libintl.h>, <nl_types.h>, <iconv.h> and <monetary.h>.

struct lconv: decimal_point static string; thousands_sep static string; grouping static string;
    int_curr_symbol static string; currency_symbol static string; mon_decimal_point static string;
    mon_thousands_sep static string; mon_grouping static string; positive_sign static string;
    negative_sign static string

# Locales. LC_GLOBAL_LOCALE is -1.
setlocale(category, name): reads string name?; returns null or static string; lends setlocale;
    invalidates setlocale; when name != 0 { changes locale; invalidates locale;
        updates state locale }
localeconv(): returns static object; lends locale
newlocale(categories, name, base): reads string name; frees handle locale_t base? if result != 0;
    returns null or new handle locale_t; invalidates locale
duplocale(locale): returns null or new handle locale_t;
    when locale != -1 { uses handle locale_t locale }
freelocale(locale): frees handle locale_t locale; invalidates locale
uselocale(locale): returns any; when locale == -1 { changes locale };
    when locale != 0 { uses handle locale_t locale; keeps locale; changes locale;
        unchecked "the lifetime of the locale that later calls use" }
getlocalename_l(category, locale): returns null or static string;
    when locale != -1 { uses handle locale_t locale }; lends locale
# Outside the items of POSIX, some of glibc's are numbers or tables.
nl_langinfo(item): when item == 14 || item >= 0x10000 && item <= 0x10002
        || item >= 0x20000 && item <= 0x2002c || item == 0x2006c || item == 0x4000f
        || item >= 0x50000 && item <= 0x50003 { returns static string; lends locale };
    otherwise { returns any }
nl_langinfo_l(item, locale): uses handle locale_t locale;
    when item == 14 || item >= 0x10000 && item <= 0x10002 || item >= 0x20000 && item <= 0x2002c
        || item == 0x2006c || item == 0x4000f || item >= 0x50000 && item <= 0x50003 {
        returns static string; lends locale };
    otherwise { returns any }
strfmon(text, size, format, ...): writes string text[size]; reads string format; returns -1..size;
    unchecked "the arguments of a monetary format"
strfmon_l(text, size, locale, format, ...): writes string text[size]; uses handle locale_t locale;
    reads string format; returns -1..size; unchecked "the arguments of a monetary format"

# Translations. A message without one is returned itself, even a null pointer.
gettext(message): reads string message?; returns message or static string; keeps errno
dgettext(domain, message): reads string domain?; reads string message?;
    returns message or static string; keeps errno
dcgettext(domain, message, category): reads string domain?; reads string message?;
    returns message or static string; keeps errno
ngettext(singular, plural, count): reads string singular; reads string plural;
    returns singular or plural or static string; keeps errno
dngettext(domain, singular, plural, count): reads string domain?; reads string singular;
    reads string plural; returns singular or plural or static string; keeps errno
dcngettext(domain, singular, plural, count, category): reads string domain?; reads string singular;
    reads string plural; returns singular or plural or static string; keeps errno
gettext_l(message, locale): reads string message; uses handle locale_t locale;
    returns message or static string
dgettext_l(domain, message, locale): reads string domain?; reads string message;
    uses handle locale_t locale; returns message or static string
dcgettext_l(domain, message, category, locale): reads string domain?; reads string message;
    uses handle locale_t locale; returns message or static string
ngettext_l(singular, plural, count, locale): reads string singular; reads string plural;
    uses handle locale_t locale; returns singular or plural or static string
dngettext_l(domain, singular, plural, count, locale): reads string domain?; reads string singular;
    reads string plural; uses handle locale_t locale; returns singular or plural or static string
dcngettext_l(domain, singular, plural, count, category, locale): reads string domain?;
    reads string singular; reads string plural; uses handle locale_t locale;
    returns singular or plural or static string
textdomain(domain): reads string domain?; returns null or static string; lends domains;
    invalidates domains
bindtextdomain, bind_textdomain_codeset(domain, value): reads string domain?; reads string value?;
    returns null or static string; lends domains; invalidates domains

# Catalogues. Programs pass on the -1 of a failed `catopen`, which glibc accepts.
catopen(name, flags): reads string name; returns -1 or new handle nl_catd
catgets(catalogue, set, number, fallback): may read string fallback?;
    returns fallback or static string; when catalogue != -1 { uses handle nl_catd catalogue };
    lends catalogues
catclose(catalogue): returns -1..0; when catalogue != -1 { frees handle nl_catd catalogue };
    invalidates catalogues

# Conversions. Without input, `iconv` returns to the initial state.
iconv_open(to, from): reads string to; reads string from; returns -1 or new handle iconv_t
iconv_close(converter): returns -1..0; when converter != -1 { frees handle iconv_t converter }
iconv(converter, input, input_left, output, output_left): uses handle iconv_t converter;
    reads *input?; reads *output?;
    when input != 0 && *input != 0 { reads *input_left; reads *output_left;
        reads (*input)[*input_left]?; may write (*output)[*output_left]?;
        stores into (*input) in *input; stores 0..*input_left in *input_left;
        stores into (*output) in *output; stores 0..*output_left in *output_left };
    when output != 0 && *output != 0 { may write (*output)[*output_left]?;
        stores into (*output) in *output; stores 0..*output_left in *output_left }

alias __dgettext = dgettext
alias __dcgettext = dcgettext
