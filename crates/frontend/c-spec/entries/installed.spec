# SPDX-License-Identifier: Apache-2.0
# The structures of the libraries in the folder `installed`.

# Macros of <curses.h> such as `getyx` read a window, which any call of the library may change.
struct _win_st: volatile; _maxy 0..32767; _maxx 0..32767
