// SPDX-License-Identifier: Apache-2.0
//! The terminal of a test case that has one, and the user who types the input on it.
//!
//! The user types a line, or outside the canonical mode one key, whenever the program waits for that.
//! The user leaves out the keys that would edit the line, stop the output or suspend the program.

use cfa_vm::Address;
use libc::{EINVAL, ENOTTY, ICANON, ISIG, TCGETS, TCSETS, TCSETSF, TCSETSW};
use test_case::Act;

use super::Kernel;
use super::channels::{Packet, QueueId, Special};
use crate::call::{Call, Errno, Outcome, error, returning_errno, unsupported};
use crate::descriptors::flags;
use crate::file_system::{Node, NodeId, NodeKind};
use crate::library::{Definition, Libc, function};
use crate::observations::Demand;
use crate::signals::delivery::Cause;
use crate::system::PROCESS_ID;
use crate::time::SECOND;

/// The sizes of the kernel's `struct termios`, and of glibc's, which ends with two speeds.
const SETTINGS_SIZE: usize = 36;
const LIBRARY_SETTINGS_SIZE: u64 = 60;
/// The offsets of `c_iflag`, `c_lflag` and `c_cc`.
const INPUT_FLAGS: usize = 0;
const LOCAL_FLAGS: usize = 12;
const KEYS: usize = 17;
/// The settings of a new pseudo-terminal.
const SETTINGS: [u8; SETTINGS_SIZE] = *b"\0\x05\0\0\x05\0\0\0\xbf\0\0\0\x3b\x8a\0\0\0\x03\x1c\x7f\x15\x04\0\x01\0\x11\x13\x1a\0\x12\x0f\x17\x16\0\0\0";
/// A `struct winsize` with 24 rows and 80 columns.
const WINDOW: u64 = 24 | 80 << 16;
const MAX_LINE: usize = 4095;
const NAME: &[u8] = b"/dev/pts/0";
const ESCAPE: u8 = 0x1b;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("isatty", |call| call.terminal(Demand::Asked).map(|_| 1)).null_on_error(),
    function("ttyname", |call| {
        call.terminal(Demand::Asked)?;
        Ok(call.constant_string(NAME)?)
    })
    .null_on_error(),
    function("ttyname_r", |call| returning_errno(ttyname_r(call))),
    function("tcgetattr", |call| {
        let address = call.argument(1);
        call.terminal(Demand::Asked)?;
        call.machine.memory.fill(address, 0, LIBRARY_SETTINGS_SIZE)?;
        call.control_terminal(TCGETS, address)?;
        let speed = (call.load(address + 8, 4)? as u32 & libc::CBAUD) as i32;
        Ok(call.store_ints(address + LIBRARY_SETTINGS_SIZE - 8, &[speed; 2]).map(|()| 0)?)
    }),
    function("tcsetattr", |call| {
        let request = *[TCSETS, TCSETSW, TCSETSF].get(call.int(1) as usize).ok_or(Errno(EINVAL))?;
        call.control_terminal(request, call.argument(2))
    }),
    function("tcgetpgrp", |call| Ok(call.terminal(Demand::Asked)?.foreground as u64)),
    function("tcsetpgrp", |call| set_foreground(call, call.int(1))),
    function("tcflush", |call| call.control_terminal(libc::TCFLSH, call.argument(1))),
    function("tcdrain tcsendbreak", |call| call.control_terminal(libc::TCSBRK, 0)),
    function("tcflow", |call| call.control_terminal(libc::TCXONC, call.argument(1))),
];

#[derive(Clone, Copy)]
pub(crate) struct Terminal {
    queue: QueueId,
    settings: [u8; SETTINGS_SIZE],
    /// The number of the process group that gets the signals of keys.
    foreground: i32,
    /// The number of bytes of the input that the user has dealt with.
    typed: usize,
    pub(super) is_awaited: bool,
}

/// What the driver of the terminal makes of a key.
enum Key {
    Byte(u8),
    EndOfFile,
    Signal(i32),
    LeftOut,
}

impl Terminal {
    fn has(&self, member: usize, flag: u32) -> bool {
        u32::from_le_bytes(self.settings[member..].as_chunks().0[0]) & flag != 0
    }

    fn interpret(&self, byte: u8) -> Key {
        let is = |positions: &[usize]| {
            byte != 0 && positions.iter().any(|at| self.settings[KEYS + at] == byte)
        };
        let (has_signals, has_lines) = (self.has(LOCAL_FLAGS, ISIG), self.has(LOCAL_FLAGS, ICANON));
        let editing = [
            libc::VERASE,
            libc::VKILL,
            libc::VWERASE,
            libc::VREPRINT,
            libc::VLNEXT,
            libc::VEOL,
            libc::VEOL2,
        ];
        match byte {
            0x80.. if self.has(INPUT_FLAGS, libc::ISTRIP | libc::PARMRK) => Key::LeftOut,
            _ if self.has(INPUT_FLAGS, libc::IXON) && is(&[libc::VSTART, libc::VSTOP]) => {
                Key::LeftOut
            }
            _ if has_signals && is(&[libc::VINTR]) => Key::Signal(libc::SIGINT),
            _ if has_signals && is(&[libc::VQUIT]) => Key::Signal(libc::SIGQUIT),
            _ if has_signals && is(&[libc::VSUSP]) || has_lines && is(&editing) => Key::LeftOut,
            _ if has_lines && is(&[libc::VEOF]) => Key::EndOfFile,
            b'\r' if self.has(INPUT_FLAGS, libc::IGNCR) => Key::LeftOut,
            b'\r' if self.has(INPUT_FLAGS, libc::ICRNL) => Key::Byte(b'\n'),
            b'\n' if self.has(INPUT_FLAGS, libc::INLCR) => Key::Byte(b'\r'),
            _ => Key::Byte(byte),
        }
    }
}

/// Whether the bytes `typed` and `next` belong to the escape sequence of one key, such as an arrow.
fn continues_key(typed: &[u8], next: Option<&u8>) -> bool {
    matches!(
        (typed, next),
        ([ESCAPE], Some(b'[' | b'O')) | ([ESCAPE, _] | [ESCAPE, .., b'0'..=b';'], Some(_))
    )
}

impl Kernel {
    /// The values of `VMIN` and `VTIME`, if `special` is the terminal and they apply.
    fn key_limits(&self, special: Special) -> Option<[u8; 2]> {
        let terminal = self
            .terminal
            .filter(|it| special == Special::Terminal(it.queue) && !it.has(LOCAL_FLAGS, ICANON))?;
        Some([libc::VMIN, libc::VTIME].map(|at| terminal.settings[KEYS + at]))
    }

    /// The nanoseconds after which a read returns without a key.
    pub(super) fn key_timeout(&self, special: Special) -> Option<u64> {
        let [0, tenths] = self.key_limits(special)? else { return None };
        Some(u64::from(tenths) * SECOND / 10)
    }

    /// The number of bytes that a read waits for.
    pub(super) fn least_keys(&self, special: Special) -> usize {
        if let Some([least, 0]) = self.key_limits(special) { least.into() } else { 1 }
    }

    /// Notes that the program has seen an end of file. On a terminal, further keys may follow.
    pub(super) fn pass_end(&mut self, special: Special) {
        if let Special::Terminal(queue) = special {
            self.queue(queue).is_ended = false;
        }
    }
}

impl Libc {
    /// Puts standard input and output on a new terminal.
    pub(crate) fn open_terminal(&mut self) {
        self.activate();
        let queue = self.kernel.new_queue(usize::MAX / 2);
        let node =
            self.files.add(Node::new(NodeKind::Special(Special::Terminal(queue)), &[], 0o666));
        for file in &mut self.descriptors.files[..2] {
            (file.node, file.flags) = (node, flags::READ_WRITE);
        }
        self.descriptors.standard_output = Some(node);
        for path in [b"/dev/tty", NAME] {
            self.install(path, node);
        }
        self.observations.acts.get_or_insert_default();
        self.kernel.terminal = Some(Terminal {
            queue,
            settings: SETTINGS,
            foreground: PROCESS_ID as i32,
            typed: 0,
            is_awaited: false,
        });
    }

    /// Types the next key or line if the program waits for it. Returns whether anything was typed.
    pub(super) fn type_keys(&mut self) -> Outcome<bool> {
        let Some(terminal) = self.kernel.terminal.filter(|it| it.is_awaited) else {
            return Ok(false);
        };
        let (input, keys) = (self.contents(NodeId::INPUT).1, self.case.input.clone());
        let (mut typed, mut delivered) = (Vec::new(), Vec::new());
        for (offset, &key) in keys.iter().enumerate().skip(terminal.typed) {
            let meaning = terminal.interpret(key);
            if !matches!(meaning, Key::LeftOut) {
                typed.push(key);
            }
            match meaning {
                Key::LeftOut => continue,
                _ if typed.len() > MAX_LINE => {
                    return unsupported("a line that is too long for a terminal");
                }
                Key::Byte(byte) => {
                    delivered.push((offset, byte));
                    let goes_on = if terminal.has(LOCAL_FLAGS, ICANON) {
                        byte != b'\n'
                    } else {
                        continues_key(&typed, keys.get(offset + 1))
                    };
                    if goes_on {
                        continue;
                    }
                }
                Key::EndOfFile if delivered.is_empty() => self.kernel.end_queue(terminal.queue),
                Key::EndOfFile => {}
                Key::Signal(signal) => {
                    (typed, delivered) = (vec![key], Vec::new());
                    for receiver in self.selected(-terminal.foreground) {
                        self.post_signal(receiver, Cause::of_kernel(signal));
                    }
                }
            }
            for (offset, byte) in delivered {
                self.kernel.push(
                    terminal.queue,
                    &[byte],
                    Packet { origin: input.map(|it| (it, offset)), ..Packet::default() },
                );
            }
            self.kernel.terminal =
                Some(Terminal { typed: offset + 1, is_awaited: false, ..terminal });
            self.observations.note_act(|| Act::Type(typed.into()));
            return Ok(true);
        }
        Ok(false)
    }
}

impl Call<'_> {
    /// The terminal in the first argument. If that is a standard descriptor and no terminal, notes the `demand`.
    fn terminal(&mut self, demand: Demand) -> Outcome<&mut Terminal> {
        let file = self.libc.descriptors.index_of(self.int(0))?;
        if let Some(Special::Terminal(_)) = self.libc.special(self.int(0)) {
            return Ok(self.libc.kernel.terminal.as_mut().expect("it is open"));
        }
        if file <= libc::STDERR_FILENO as usize && !self.libc.case.peers.has_terminal {
            let demand =
                if self.libc.observations.has_read_input() { Demand::Asked } else { demand };
            self.libc.observations.terminal = self.libc.observations.terminal.max(demand);
            if demand == Demand::Required && self.libc.may_change_surroundings {
                return unsupported("a terminal that the test case lacks");
            }
        }
        error(ENOTTY)
    }

    /// Implements a `request` of `ioctl` that only a terminal knows.
    pub(crate) fn control_terminal(&mut self, request: u64, address: Address) -> Outcome {
        let is_setting = matches!(request, TCSETS | TCSETSW | TCSETSF);
        let mut terminal =
            *self.terminal(if is_setting { Demand::Required } else { Demand::Asked })?;
        match request {
            _ if is_setting => terminal
                .settings
                .copy_from_slice(self.machine.memory.read(address, SETTINGS_SIZE as u64)?),
            TCGETS => self.machine.memory.write(address, &terminal.settings)?,
            libc::TIOCGWINSZ => self.store(address, 8, WINDOW)?,
            libc::TIOCGPGRP => self.store_ints(address, &[terminal.foreground])?,
            libc::TIOCSPGRP => {
                let group = self.load(address, 4)?;
                return set_foreground(self, group as i32);
            }
            // The output is shown at once.
            libc::TIOCOUTQ => self.store(address, 4, 0)?,
            libc::TCSBRK | libc::TCFLSH => {}
            libc::TCXONC if address as i32 != libc::TCOOFF => {}
            libc::TIOCLINUX | libc::TIOCMGET => return error(ENOTTY),
            _ if request >> 8 & 0xff == TCGETS >> 8 => {
                return unsupported("this request to a terminal");
            }
            _ => return error(ENOTTY),
        }
        if request == TCSETSF || request == libc::TCFLSH && address as i32 != libc::TCOFLUSH {
            self.libc.kernel.consume(terminal.queue, usize::MAX);
        }
        self.libc.kernel.terminal = Some(terminal);
        Ok(0)
    }
}

fn set_foreground(call: &mut Call<'_>, group: i32) -> Outcome {
    call.terminal(Demand::Asked)?;
    if group <= 1 || call.libc.selected(-group).is_empty() {
        return error(libc::ESRCH);
    }
    call.terminal(Demand::Asked)?.foreground = group;
    Ok(0)
}

fn ttyname_r(call: &mut Call<'_>) -> Outcome {
    call.terminal(Demand::Asked)?;
    if call.argument(2) <= NAME.len() as u64 {
        return error(libc::ERANGE);
    }
    Ok(call.write_string(call.argument(1), NAME).map(|()| 0)?)
}
