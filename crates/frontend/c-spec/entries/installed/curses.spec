# SPDX-License-Identifier: Apache-2.0
# <curses.h>, as ncurses 6 implements it. OK is 0 and ERR is -1, which is also the result for a null
# window. Most functions have variants: the prefix `w` adds a window, and `mv` a position.

# These clauses apply to every function.
_(): updates state curses

# The screen. Input and each refresh may notice that the terminal has been resized.
initscr(): returns new handle WINDOW; sets stdscr to result; sets curscr to new handle WINDOW;
    sets newscr to new handle WINDOW; sets LINES to 0..32767; sets COLS to 0..32767; sets TABSIZE;
    sets ESCDELAY; sets acs_map; reads state environment; uses stdout; changes descriptors; may exit
endwin, cbreak, nocbreak, raw, noraw, echo, noecho, nl, nonl, beep, flash, flushinp, def_prog_mode,
    def_shell_mode, reset_prog_mode, reset_shell_mode, savetty, resetty, use_default_colors():
    returns -1..0
isendwin, has_colors, can_change_color, has_ic, has_il, has_mouse, baudrate, erasechar, killchar,
    termattrs, qiflush, noqiflush, filter, nofilter, get_escdelay():
halfdelay, typeahead, ungetch, delay_output(value): returns -1..0
use_env, use_tioctl, has_key, mouseinterval, COLOR_PAIR, PAIR_NUMBER(value):
curs_set(visibility): returns -1..2
napms(milliseconds): returns -1..0; sleeps milliseconds * 1000000
set_escdelay(value): returns -1..0; sets ESCDELAY
set_tabsize(value): returns -1..0; sets TABSIZE
resizeterm, resize_term(lines, columns): returns -1..0; sets LINES; sets COLS
is_term_resized(lines, columns):
mvcur(old_y, old_x, y, x): returns -1..0
refresh, doupdate(): returns -1..0; sets LINES to 0..32767; sets COLS to 0..32767
wrefresh(window): uses handle WINDOW window?; returns -1..0; sets LINES to 0..32767;
    sets COLS to 0..32767
prefresh, pnoutrefresh(window, y, x, top, left, bottom, right): uses handle WINDOW window?;
    returns -1..0; sets LINES to 0..32767; sets COLS to 0..32767
scr_dump, scr_init(path): reads string path; returns -1..0
keyname(key): returns null or static string; storage constant
longname, termname(): returns null or static string
curses_version(): returns static string; storage constant
tigetflag, tigetnum(name): reads string name; returns -2..
putp(text): reads string text?; uses stdout; returns -1..0
define_key(text, key): reads string text?; returns -1..0
key_defined(text): reads string text?; returns -1..
keyok(key, is_on): returns -1..0

# Windows. One that has subwindows is not deleted.
newwin(lines, columns, y, x): returns null or new handle WINDOW
newpad(lines, columns): returns null or new handle WINDOW
subwin, derwin, subpad(window, lines, columns, y, x): uses handle WINDOW window?;
    returns null or new handle WINDOW
dupwin(window): uses handle WINDOW window?; returns null or new handle WINDOW
delwin(window): frees handle WINDOW window? if result == 0; returns -1..0
wnoutrefresh, redrawwin, touchwin, untouchwin, scroll(window): uses handle WINDOW window?;
    returns -1..0
clearok, idlok, intrflush, keypad, leaveok, meta, nodelay, notimeout, scrollok,
    syncok(window, is_on): uses handle WINDOW window?; returns -1..0
idcok, immedok, is_linetouched(window, value): uses handle WINDOW window?
mvwin, mvderwin, wresize(window, y, x): uses handle WINDOW window?; returns -1..0
touchline, wredrawln(window, y, lines): uses handle WINDOW window?; returns -1..0
wtouchln(window, y, lines, is_changed): uses handle WINDOW window?; returns -1..0
getmaxx, getmaxy(window): uses handle WINDOW window?; when window == 0 { returns -1 };
    otherwise { returns 1..32768 }
getcurx, getcury, getbegx, getbegy, getparx, getpary(window):
    uses handle WINDOW window?; returns -32768..32768
getattrs, getbkgd, is_wintouched, is_cleared, is_idcok, is_idlok, is_immedok, is_keypad, is_leaveok,
    is_nodelay, is_notimeout, is_pad, is_scrollok, is_subwin, is_syncok, wgetdelay, wcursyncup,
    wsyncdown, wsyncup(window): uses handle WINDOW window?
wenclose(window, y, x): uses handle WINDOW window?
overlay, overwrite(window, target): uses handle WINDOW window?; uses handle WINDOW target?;
    returns -1..0
copywin(window, target, y, x, top, left, bottom, right, is_overlay): uses handle WINDOW window?;
    uses handle WINDOW target?; returns -1..0
clear, erase, clrtobot, clrtoeol, deleteln, insertln(): returns -1..0
wclear, werase, wclrtobot, wclrtoeol, wdeleteln, winsertln(window): uses handle WINDOW window?;
    returns -1..0
insdelln, scrl, bkgd(value): returns -1..0
winsdelln, wscrl, wbkgd(window, value): uses handle WINDOW window?; returns -1..0
move(y, x): returns -1..0
wmove(window, y, x): uses handle WINDOW window?; returns -1..0
setscrreg(top, bottom): returns -1..0
wsetscrreg(window, top, bottom): uses handle WINDOW window?; returns -1..0

# Attributes and colours. The last argument may point to the number of a pair, as an `int`.
start_color(): returns -1..0; sets COLORS to 0..; sets COLOR_PAIRS to 0..
init_pair, init_extended_pair(pair, foreground, background): returns -1..0
init_color, init_extended_color(color, red, green, blue): returns -1..0
assume_default_colors(foreground, background): returns -1..0
pair_content, extended_pair_content(pair, foreground, background): writes *foreground;
    writes *background; returns -1..0
color_content, extended_color_content(color, red, green, blue): writes *red; writes *green;
    writes *blue; returns -1..0
standout, standend():
wstandout, wstandend(window): uses handle WINDOW window?
attron, attroff, attrset, bkgdset, timeout(value):
wattron, wattroff, wattrset, wbkgdset, wtimeout(window, value): uses handle WINDOW window?
attr_on, attr_off, color_set(value, extension): may read extension?[4]; returns -1..0
wattr_on, wattr_off, wcolor_set(window, value, extension): uses handle WINDOW window?;
    may read extension?[4]; returns -1..0
attr_set(attributes, pair, extension): may read extension?[4]; returns -1..0
wattr_set(window, attributes, pair, extension): uses handle WINDOW window?; may read extension?[4];
    returns -1..0
attr_get(attributes, pair, extension): writes *attributes?; writes *pair?; may write extension?[4];
    returns -1..0
wattr_get(window, attributes, pair, extension): uses handle WINDOW window?; writes *attributes?;
    writes *pair?; may write extension?[4]; returns -1..0
chgat(count, attributes, pair, extension): may read extension?[4]; returns -1..0
wchgat(window, count, attributes, pair, extension): uses handle WINDOW window?;
    may read extension?[4]; returns -1..0
mvchgat(y, x, count, attributes, pair, extension): may read extension?[4]; returns -1..0
mvwchgat(window, y, x, count, attributes, pair, extension): uses handle WINDOW window?;
    may read extension?[4]; returns -1..0

# Output. A negative count stands for the whole string, and so does 0 in an insertion. `addnstr`
# may look at one more character than it prints (contrib/upstream-bugs/ncurses-addnstr-reads-one-more.sh).
addch, insch(character): returns -1..0
waddch, winsch(window, character): uses handle WINDOW window?; returns -1..0
mvaddch, mvinsch(y, x, character): returns -1..0
mvwaddch, mvwinsch(window, y, x, character): uses handle WINDOW window?; returns -1..0
echochar(character): returns -1..0; sets LINES to 0..32767; sets COLS to 0..32767
wechochar(window, character): uses handle WINDOW window?; returns -1..0; sets LINES to 0..32767;
    sets COLS to 0..32767
delch(): returns -1..0
wdelch(window): uses handle WINDOW window?; returns -1..0
mvdelch(y, x): returns -1..0
mvwdelch(window, y, x): uses handle WINDOW window?; returns -1..0
hline, vline(character, count): returns -1..0
whline, wvline(window, character, count): uses handle WINDOW window?; returns -1..0
mvhline, mvvline(y, x, character, count): returns -1..0
mvwhline, mvwvline(window, y, x, character, count): uses handle WINDOW window?; returns -1..0
border(left, right, top, bottom, top_left, top_right, bottom_left, bottom_right): returns -1..0
wborder(window, left, right, top, bottom, top_left, top_right, bottom_left, bottom_right):
    uses handle WINDOW window?; returns -1..0
box(window, vertical, horizontal): uses handle WINDOW window?; returns -1..0
addstr, insstr, addchstr(text): reads string text?; returns -1..0
waddstr, winsstr, waddchstr(window, text): uses handle WINDOW window?; reads string text?;
    returns -1..0
mvaddstr, mvinsstr, mvaddchstr(y, x, text): reads string text?; returns -1..0
mvwaddstr, mvwinsstr, mvwaddchstr(window, y, x, text): uses handle WINDOW window?;
    reads string text?; returns -1..0
addnstr, addchnstr(text, count): returns -1..0; when count < 0 { reads string text? };
    otherwise { reads string text?[count]; may read string text?[count + 1] }
waddnstr, waddchnstr(window, text, count): uses handle WINDOW window?; returns -1..0;
    when count < 0 { reads string text? };
    otherwise { reads string text?[count]; may read string text?[count + 1] }
mvaddnstr, mvaddchnstr(y, x, text, count): returns -1..0; when count < 0 { reads string text? };
    otherwise { reads string text?[count]; may read string text?[count + 1] }
mvwaddnstr, mvwaddchnstr(window, y, x, text, count): uses handle WINDOW window?; returns -1..0;
    when count < 0 { reads string text? };
    otherwise { reads string text?[count]; may read string text?[count + 1] }
insnstr(text, count): returns -1..0; when count <= 0 { reads string text? };
    otherwise { reads string text?[count] }
winsnstr(window, text, count): uses handle WINDOW window?; returns -1..0;
    when count <= 0 { reads string text? }; otherwise { reads string text?[count] }
mvinsnstr(y, x, text, count): returns -1..0; when count <= 0 { reads string text? };
    otherwise { reads string text?[count] }
mvwinsnstr(window, y, x, text, count): uses handle WINDOW window?; returns -1..0;
    when count <= 0 { reads string text? }; otherwise { reads string text?[count] }
printw(format, ...): prints format; returns -1..0
wprintw(window, format, ...): uses handle WINDOW window?; prints format; returns -1..0
mvprintw(y, x, format, ...): prints format; returns -1..0
mvwprintw(window, y, x, format, ...): uses handle WINDOW window?; prints format; returns -1..0
vw_printw, vwprintw(window, format, arguments): uses handle WINDOW window?; prints format;
    returns -1..0

# Input. A terminator follows the `count` characters. Without a count, a line has less than 2048.
getch(): returns -1..; sets LINES to 0..32767; sets COLS to 0..32767; waits for descriptors
wgetch(window): uses handle WINDOW window?; returns -1..; sets LINES to 0..32767;
    sets COLS to 0..32767; waits for descriptors
mvgetch(y, x): returns -1..; sets LINES to 0..32767; sets COLS to 0..32767; waits for descriptors
mvwgetch(window, y, x): uses handle WINDOW window?; returns -1..; sets LINES to 0..32767;
    sets COLS to 0..32767; waits for descriptors
getstr(text): may write text[2048]; returns -1..; sets LINES to 0..32767; sets COLS to 0..32767;
    waits for descriptors
wgetstr(window, text): uses handle WINDOW window?; may write text[2048]; returns -1..;
    sets LINES to 0..32767; sets COLS to 0..32767; waits for descriptors
mvgetstr(y, x, text): may write text[2048]; returns -1..; sets LINES to 0..32767;
    sets COLS to 0..32767; waits for descriptors
mvwgetstr(window, y, x, text): uses handle WINDOW window?; may write text[2048]; returns -1..;
    sets LINES to 0..32767; sets COLS to 0..32767; waits for descriptors
getnstr(text, count): returns -1..; sets LINES to 0..32767; sets COLS to 0..32767;
    waits for descriptors; when count < 0 { may write text[2048] };
    otherwise { writes string text[count + 1] }
wgetnstr(window, text, count): uses handle WINDOW window?; returns -1..; sets LINES to 0..32767;
    sets COLS to 0..32767; waits for descriptors; when count < 0 { may write text[2048] };
    otherwise { writes string text[count + 1] }
mvgetnstr(y, x, text, count): returns -1..; sets LINES to 0..32767; sets COLS to 0..32767;
    waits for descriptors; when count < 0 { may write text[2048] };
    otherwise { writes string text[count + 1] }
mvwgetnstr(window, y, x, text, count): uses handle WINDOW window?; returns -1..;
    sets LINES to 0..32767; sets COLS to 0..32767; waits for descriptors;
    when count < 0 { may write text[2048] }; otherwise { writes string text[count + 1] }
mousemask(mask, old): writes *old? if 1
getmouse(event): writes *event?; returns -1..0

# The contents of a window, whose lines have at most 32767 characters
inch():
winch(window): uses handle WINDOW window?
mvinch(y, x):
mvwinch(window, y, x): uses handle WINDOW window?
instr, inchstr(text): may write text?[32768]; returns -1..
winstr, winchstr(window, text): uses handle WINDOW window?; may write text?[32768]; returns -1..
mvinstr, mvinchstr(y, x, text): may write text?[32768]; returns -1..
mvwinstr, mvwinchstr(window, y, x, text): uses handle WINDOW window?; may write text?[32768];
    returns -1..
innstr, inchnstr(text, count): when count < 0 { may write text?[32768]; returns -1.. };
    otherwise { writes string text?[count + 1]; returns -1..count }
winnstr, winchnstr(window, text, count): uses handle WINDOW window?;
    when count < 0 { may write text?[32768]; returns -1.. };
    otherwise { writes string text?[count + 1]; returns -1..count }
mvinnstr, mvinchnstr(y, x, text, count): when count < 0 { may write text?[32768]; returns -1.. };
    otherwise { writes string text?[count + 1]; returns -1..count }
mvwinnstr, mvwinchnstr(window, y, x, text, count): uses handle WINDOW window?;
    when count < 0 { may write text?[32768]; returns -1.. };
    otherwise { writes string text?[count + 1]; returns -1..count }
