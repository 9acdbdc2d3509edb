# SPDX-License-Identifier: Apache-2.0
# <dirent.h>, <ftw.h>, <fts.h>, <fnmatch.h>, <glob.h>, <wordexp.h> and <regex.h>.

struct re_pattern_buffer: inspects buffer
struct dirent: d_name string
struct dirent64: d_name string
struct FTW: base 0..; level 0..

opendir(path): reads string path; returns null or new handle DIR; changes descriptors
fdopendir(file): returns null or new handle DIR; changes descriptors
closedir(directory): frees handle DIR directory; returns -1..0; changes descriptors;
    invalidates directories
readdir(directory): uses handle DIR directory; returns null or static object; lends directories;
    invalidates directories
readdir_r(directory, entry, found): uses handle DIR directory; may write *entry;
    stores null or entry in *found; returns 0..; invalidates directories
rewinddir(directory): uses handle DIR directory
seekdir(directory, position): uses handle DIR directory
telldir(directory): uses handle DIR directory
dirfd(directory): uses handle DIR directory; returns -1..; changes descriptors
getdents64(file, buffer, size): writes buffer[size]?; returns -1..size
posix_getdents(file, buffer, size, flags): writes buffer[size]?; returns -1..size
scandir(path, list, select, compare): reads string path; calls select?(static object);
    calls compare?(static object, static object); stores any in *list if result >= 0; returns -1..
scandirat(directory, path, list, select, compare): reads string path; calls select?(static object);
    calls compare?(static object, static object); stores any in *list if result >= 0; returns -1..
alphasort, versionsort(left, right): reads *left; reads *right;
    unchecked "the names of two directory entries"

# Trees of directories
ftw(path, visit, limit): reads string path; calls visit(static string, static object, 0..6);
    changes descriptors; glibc
nftw(path, visit, limit, flags): reads string path;
    calls visit(static string, static object, 0..6, static object); changes descriptors; glibc
fts_open(paths, options, compare): reads strings paths; calls later compare?(any, any);
    returns null or new handle FTS; changes descriptors
fts_read(tree): uses handle FTS tree; returns any; changes descriptors; may write *tree
fts_children(tree, options): uses handle FTS tree; returns any; may write *tree
fts_set(tree, entry, instruction): uses handle FTS tree; updates *entry; inspects nothing of entry
fts_close(tree): frees handle FTS tree; returns -1..0; changes descriptors

# Patterns. GLOB_APPEND is 32 and GLOB_ALTDIRFUNC is 512.
fnmatch(pattern, text, flags): reads string pattern; reads string text
glob(pattern, flags, on_error, found): reads string pattern; calls on_error?(static string, any);
    writes *found; returns -1..4;
    when (flags & 512) != 0 { unsupported "a search through directory functions of the program" };
    when (flags & 32) != 0 { unchecked "the paths of an earlier call" };
    inspects gl_offs of found if (flags & 8) != 0;
    inspects gl_pathc, gl_pathv of found if (flags & 32) != 0; glibc
globfree(found): reads *found; stores any in found->gl_pathc; stores null in found->gl_pathv;
    unchecked "the paths of an earlier call";
    inspects gl_pathv of found
glob_pattern_p(pattern, quote): reads string pattern; returns 0..1
wordexp(text, words, flags): reads string text; writes *words; sets environ; changes environment;
    # WRDE_APPEND or WRDE_REUSE
    when (flags & 10) != 0 { unchecked "the words of an earlier call" }; glibc
wordfree(words): updates *words; unchecked "the words of an earlier call";
    inspects we_wordv of words

# Regular expressions. REG_STARTEND is 4. With REG_NOSUB, the matches are ignored.
regcomp(regex, pattern, flags): reads string pattern; writes *regex
regexec(regex, text, count, matches, flags): reads *regex;
    unchecked "whether the pattern is compiled";
    when (flags & 4) != 0 {
        reads *matches; may read text[matches->rm_eo]; may write matches[count] };
    when matches != 0 { reads string text; may write matches[count] };
    otherwise { reads string text }; glibc
regerror(error, regex, text, size): may read *regex?; writes string text[size]? if size > 0;
    returns 1..; inspects nothing of regex
regfree(regex): updates *regex; unchecked "whether the pattern is compiled"
re_set_syntax(syntax): sets re_syntax_options
re_compile_pattern(pattern, length, regex): reads pattern[length]?; updates *regex;
    returns null or static string;
    when regex->buffer != 0 || regex->fastmap != 0 || regex->translate != 0 {
        unsupported "a pattern that takes over memory of the program" };
    inspects buffer, allocated, fastmap, translate of regex
re_compile_fastmap(regex): updates *regex; writes regex->fastmap[256];
    unchecked "whether the pattern is compiled"
re_match(regex, text, length, start, registers): updates *regex; reads text[length]?; returns -2..;
    may write regex->fastmap?[256]; unchecked "whether the pattern is compiled";
    when registers != 0 { unsupported "registers that the library may reallocate" }
re_search(regex, text, length, start, range, registers): updates *regex; reads text[length]?;
    returns -2..; may write regex->fastmap?[256]; unchecked "whether the pattern is compiled";
    when registers != 0 { unsupported "registers that the library may reallocate" }

alias readdir64 = readdir
alias readdir64_r = readdir_r
alias scandir64 = scandir
alias scandirat64 = scandirat
alias alphasort64 = alphasort
alias versionsort64 = versionsort
alias ftw64 = ftw
alias nftw64 = nftw
alias glob64 = glob
alias globfree64 = globfree
alias fts64_open = fts_open
alias fts64_read = fts_read
alias fts64_children = fts_children
alias fts64_set = fts_set
alias fts64_close = fts_close
