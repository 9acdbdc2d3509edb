# SPDX-License-Identifier: Apache-2.0
# <stdio.h> and <stdio_ext.h>. EOF is -1, BUFSIZ is 8192 and L_tmpnam is 20.

# Opening and closing
fopen(path, mode): reads string path; reads string mode; returns null or new stream;
    changes descriptors
fdopen(file, mode): reads string mode; returns null or new stream; changes descriptors
freopen(path, mode, stream): reads string path?; reads string mode; uses stream stream;
    returns null or stream; changes descriptors; changes streams
tmpfile(): returns null or new stream; changes descriptors
popen(command, mode): reads string command; reads string mode; returns null or new stream;
    changes descriptors
fmemopen(buffer, size, mode): reads string mode; may read buffer?[size]; returns null or new stream;
    when *mode == 114 && strlen(mode) == 1 { keeps readable buffer?[size] };
    otherwise { may write buffer?[size]; keeps writable buffer?[size] };
    may inspect all of buffer if *mode != 119
open_memstream, open_wmemstream(text, size): keeps writable *text; keeps writable *size;
    returns null or new stream
fopencookie(cookie, mode, functions): reads string mode; keeps cookie;
    unsupported "a stream that calls functions of the program"
fclose(stream): frees stream stream; returns -1..0; changes descriptors
pclose(stream): frees stream stream; returns -1..; changes descriptors; may block
fcloseall(): unsupported "the closing of all streams at once"

# Buffers
fflush(stream): uses stream stream?; returns -1..0
setbuf(stream, buffer): uses stream stream; keeps writable buffer?[8192]
setbuffer(stream, buffer, size): uses stream stream; keeps writable buffer?[size]
setvbuf(stream, buffer, mode, size): uses stream stream;
    when mode == 0 || mode == 1 { keeps writable buffer?[size] }
setlinebuf(stream): uses stream stream
__fpurge(stream): uses stream stream; changes streams
__fpending, __fbufsize, __flbf, __freadable, __freading, __fwritable, __fwriting(stream):
    uses stream stream; keeps errno
__fsetlocking(stream, type): uses stream stream; returns 1..2; keeps errno
_flushlbf():
flockfile, funlockfile, ftrylockfile(stream): uses stream stream

# State and position
feof, ferror(stream): uses stream stream; keeps errno
clearerr(stream): uses stream stream; changes streams; keeps errno
fileno(stream): uses stream stream; returns -1..
fseek, fseeko(stream, offset, whence): uses stream stream; returns -1..0; changes streams
ftell, ftello(stream): uses stream stream; returns -1..
rewind(stream): uses stream stream; changes streams
fgetpos(stream, position): uses stream stream; writes *position
fsetpos(stream, position): uses stream stream; reads *position; changes streams;
    inspects __pos of position

# Input
fgetc, getc, __uflow(stream): uses stream stream; returns -1..255; changes streams
getchar(): returns -1..255; changes streams
getw(stream): uses stream stream; changes streams
ungetc(character, stream): uses stream stream; returns -1..255; changes streams
fgets(line, size, stream): uses stream stream; writes string line[size]?; returns null or line;
    changes streams
gets(line): unsupported "a read of a line of any length"
fread(buffer, size, count, stream): uses stream stream; writes buffer[size * count]?;
    returns 0..count; changes streams
getline(line, size, stream): uses stream stream; updates *line; updates *size;
    unsupported "a buffer that the library may reallocate"; inspects all of size if *line != 0;
    glibc
getdelim(line, size, delimiter, stream): uses stream stream; updates *line; updates *size;
    unsupported "a buffer that the library may reallocate"; inspects all of size if *line != 0;
    glibc
scanf(format, ...): scans format; returns -1..; changes streams
fscanf(stream, format, ...): uses stream stream; scans format; returns -1..; changes streams
sscanf(text, format, ...): reads string text; scans format; returns -1..
vscanf(format, arguments): scans format; returns -1..; changes streams
vfscanf(stream, format, arguments): uses stream stream; scans format; returns -1..; changes streams
vsscanf(text, format, arguments): reads string text; scans format; returns -1..

# Output
fputc, putc(character, stream): uses stream stream; returns -1..255
putchar(character): returns -1..255
__overflow(stream, character): uses stream stream; returns -1..255
putw(word, stream): uses stream stream
fputs(text, stream): reads string text; uses stream stream; returns -1..
puts(text): reads string text; returns -1..
fwrite(buffer, size, count, stream): uses stream stream; reads buffer[size * count]?;
    returns 0..count
perror(prefix): reads string prefix?
printf(format, ...): prints format
fprintf(stream, format, ...): uses stream stream; prints format
dprintf(file, format, ...): prints format
sprintf(text, format, ...): prints format; unsupported "formatted output of unknown length"
snprintf(text, size, format, ...): writes string text[size]? if result >= 0 && size > 0;
    prints format
asprintf(text, format, ...): prints format; stores new string in *text if result >= 0; returns -1..
vprintf(format, arguments): prints format
vfprintf(stream, format, arguments): uses stream stream; prints format
vdprintf(file, format, arguments): prints format
vsprintf(text, format, arguments): prints format; unsupported "formatted output of unknown length"
vsnprintf(text, size, format, arguments): writes string text[size]? if result >= 0 && size > 0;
    prints format
vasprintf(text, format, arguments): prints format; stores new string in *text if result >= 0;
    returns -1..

# Files and names
remove(path): reads string path; returns -1..0
rename(old, new): reads string old; reads string new; returns -1..0
renameat(old_directory, old, new_directory, new): reads string old; reads string new; returns -1..0
renameat2(old_directory, old, new_directory, new, flags): reads string old; reads string new;
    returns -1..0
tmpnam(name): when name != 0 { writes string name[20]; returns null or name };
    otherwise { returns null or static string; updates state tmpnam }; glibc
tmpnam_r(name): writes string name?[20]; returns null or name; glibc
tempnam(directory, prefix): reads string directory?; reads string prefix?;
    returns null or new string
ctermid(name): when name != 0 { writes string name[9]; returns name };
    otherwise { returns static string }; glibc
cuserid(name): when name != 0 { writes name[9]; returns null or name };
    otherwise { returns null or static string; updates state cuserid }; glibc

alias fopen64 = fopen
alias freopen64 = freopen
alias tmpfile64 = tmpfile
alias fseeko64 = fseeko
alias ftello64 = ftello
alias fgetpos64 = fgetpos
alias fsetpos64 = fsetpos
alias __getdelim = getdelim
alias __asprintf = asprintf
alias clearerr_unlocked = clearerr
alias feof_unlocked = feof
alias ferror_unlocked = ferror
alias fflush_unlocked = fflush
alias fgetc_unlocked = fgetc
alias fgets_unlocked = fgets
alias fileno_unlocked = fileno
alias fputc_unlocked = fputc
alias fputs_unlocked = fputs
alias fread_unlocked = fread
alias fwrite_unlocked = fwrite
alias getc_unlocked = getc
alias getchar_unlocked = getchar
alias putc_unlocked = putc
alias putchar_unlocked = putchar
alias _IO_getc = getc
alias _IO_putc = putc
