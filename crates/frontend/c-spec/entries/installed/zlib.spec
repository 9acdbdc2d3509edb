# SPDX-License-Identifier: Apache-2.0
# The functions of <zlib.h> for files and for whole buffers. Its streams have models.
#
# Each function accepts a null file. The macro `gzgetc` reads the members of a file, so the calls
# that change those say so. The results from -6 to 0 are the codes of errors and Z_OK.

# Opening and closing
gzopen, gzopen64(path, mode): reads string path?; reads string mode;
    returns null or new handle gzFile; changes descriptors
gzdopen(descriptor, mode): reads string mode; returns null or new handle gzFile; changes descriptors
gzclose(file): frees handle gzFile file?; returns -6..0; changes descriptors; invalidates gzerror
# A file of the other direction stays open, with Z_STREAM_ERROR.
gzclose_r, gzclose_w(file): frees handle gzFile file? if result != -2; returns -6..0;
    changes descriptors; invalidates gzerror
gzbuffer(file, size): uses handle gzFile file?; returns -1..0
gzsetparams(file, level, strategy): uses handle gzFile file?; writes *file? if 1;
    invalidates gzerror; returns -6..0

# Reading
gzread(file, buffer, size): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    writes buffer[size]?; initialises buffer[result]; returns -1..size; waits for descriptors
gzfread(buffer, size, count, file): uses handle gzFile file?; writes *file? if 1;
    invalidates gzerror; writes buffer[size * count]?; initialises buffer[size * result];
    returns 0..count; waits for descriptors
gzgets(file, line, size): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    writes string line?[size]; waits for descriptors; when size > 0 { returns null or line };
    otherwise { returns null }
gzgetc, gzgetc_(file): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    returns -1..255; waits for descriptors
gzungetc(character, file): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    returns -1 or character

# Writing
gzwrite(file, buffer, size): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    reads buffer[size]?; returns 0..size; waits for descriptors
gzfwrite(buffer, size, count, file): uses handle gzFile file?; writes *file? if 1;
    invalidates gzerror; reads buffer[size * count]?; returns 0..count; waits for descriptors
gzputs(file, text): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    reads string text; returns -1..; waits for descriptors
gzputc(file, character): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    returns -1..255; waits for descriptors
gzprintf(file, format, ...): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    prints format; returns -6..; waits for descriptors
gzvprintf(file, format, arguments): uses handle gzFile file?; writes *file? if 1;
    invalidates gzerror; prints format; returns -6..; waits for descriptors
gzflush(file, mode): uses handle gzFile file?; writes *file? if 1; invalidates gzerror;
    returns -6..0; waits for descriptors

# State and position
gzseek, gzseek64(file, offset, whence): uses handle gzFile file?; writes *file? if 1;
    invalidates gzerror; returns -1..
gzrewind(file): uses handle gzFile file?; writes *file? if 1; invalidates gzerror; returns -1..0
gztell, gztell64, gzoffset, gzoffset64(file): uses handle gzFile file?; returns -1..
gzeof(file): uses handle gzFile file?; returns 0..1
gzdirect(file): uses handle gzFile file?; writes *file? if 1; invalidates gzerror; returns 0..1
gzclearerr(file): uses handle gzFile file?; writes *file? if 1; invalidates gzerror
gzerror(file, code): when file == 0 { returns null }; otherwise { uses handle gzFile file;
    stores -6..0 in *code?; returns static string; lends gzerror }; storage constant

# Whole buffers
compress(to, room, from, size): reads *room; writes to[*room]?; reads from[size]?;
    stores 0..*room in *room; returns -6..0
compress2(to, room, from, size, level): reads *room; writes to[*room]?; reads from[size]?;
    stores 0..*room in *room; returns -6..0
uncompress(to, room, from, size): reads *room; writes to[*room]?; reads from[size]?;
    stores 0..*room in *room; returns -6..0
uncompress2(to, room, from, size): reads *room; reads *size; writes to[*room]?; reads from[*size]?;
    stores 0..*room in *room; stores 0..*size in *size; returns -6..0
compressBound(size): keeps errno; when size <= 0x7fffffff { returns size..size + size / 4 + 64 }
