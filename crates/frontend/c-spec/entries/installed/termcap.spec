# SPDX-License-Identifier: Apache-2.0
# <termcap.h>, as ncurses 6 implements it.

# These clauses apply to every function.
_(): updates state curses

tgetflag(id): reads string id; returns 0..1
tgetnum(id): reads string id; returns -1..
tgetstr(id, area): reads string id; when area != 0 { unsupported "a copy of a capability, which no argument bounds" };
    otherwise { returns null or static string }
tgoto(capability, column, row): reads string capability?; returns null or static string
tputs(text, lines, put): reads string text?; calls put(-128..255); returns -1..0
