// SPDX-License-Identifier: Apache-2.0
//! Conversions between seconds since 1970, `struct tm` and text.

pub(crate) mod zones;

use cfa_vm::Address;
use libc::EOVERFLOW;

use self::zones::Lookup;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::host::{self, CalendarTime};
use crate::library::{Definition, function};

/// The size of `struct tm` in bytes, and the offsets of `tm_gmtoff` and `tm_zone`.
const CALENDAR_TIME_SIZE: u64 = 56;
const OFFSET_FROM_UTC: u64 = 40;
const ZONE_NAME: u64 = 48;
/// The position of `tm_isdst` among the members.
const IS_SUMMER: usize = 8;
/// The longest text of `strftime`, in bytes.
const MAX_TEXT: u64 = 1 << 16;
/// The work that is charged for converting a time, as by `gmtime`, in instructions.
const WORK: u64 = 100;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("tzset", |call| call.time_zone(Lookup::Always).map(|_| 0)),
    function("gmtime", |call| {
        let seconds = seconds_argument(call)?;
        universal(call, seconds)?.store_statically(call)
    })
    .null_on_error(),
    function("gmtime_r", |call| {
        let seconds = seconds_argument(call)?;
        universal(call, seconds)?.store(call, call.argument(1))
    })
    .null_on_error(),
    function("localtime", |call| local_argument(call, Lookup::Always)?.store_statically(call))
        .null_on_error(),
    function("localtime_r", |call| {
        local_argument(call, Lookup::Once)?.store(call, call.argument(1))
    })
    .null_on_error(),
    function("timegm", |call| {
        let members = load_members(call, call.argument(0))?;
        let seconds = host::seconds_of(members).ok_or(Errno(EOVERFLOW))?;
        universal(call, seconds)?.store(call, call.argument(0)).map(|_| seconds as u64)
    }),
    function("mktime timelocal", |call| {
        let members = load_members(call, call.argument(0))?;
        let seconds = local_seconds(call, members)?;
        local(call, seconds, Lookup::Once)?.store(call, call.argument(0)).map(|_| seconds as u64)
    }),
    function("strftime", strftime),
    function("asctime", |call| {
        load_members(call, call.argument(0)).and_then(|members| date(call, members, None))
    })
    .null_on_error(),
    function("asctime_r", |call| {
        let members = load_members(call, call.argument(0))?;
        date(call, members, Some(call.argument(1)))
    })
    .null_on_error(),
    function("ctime", |call| {
        let time = local_argument(call, Lookup::Always)?;
        time.store_statically(call)?;
        date(call, time.members, None)
    })
    .null_on_error(),
    function("ctime_r", |call| {
        let time = local_argument(call, Lookup::Once)?;
        date(call, time.members, Some(call.argument(1)))
    })
    .null_on_error(),
];

/// A whole `struct tm`.
#[derive(Clone, Copy)]
struct BrokenDown {
    members: CalendarTime,
    /// The seconds east of UTC.
    offset: i64,
    zone_name: Address,
}

impl BrokenDown {
    fn store(self, call: &mut Call<'_>, address: Address) -> Outcome {
        call.store_ints(address, &self.members)?;
        call.store_words(address + OFFSET_FROM_UTC, &[self.offset as u64, self.zone_name])?;
        Ok(address)
    }

    fn store_statically(self, call: &mut Call<'_>) -> Outcome {
        let address =
            call.static_object("the result of `gmtime` and `localtime`", CALENDAR_TIME_SIZE)?;
        self.store(call, address)
    }
}

fn seconds_argument(call: &mut Call<'_>) -> Outcome<i64> {
    call.machine.charge(WORK);
    Ok(call.load(call.argument(0), 8)? as i64)
}

fn load_members(call: &mut Call<'_>, address: Address) -> Outcome<CalendarTime> {
    call.machine.charge(WORK);
    let members = call.machine.memory.peek(address, 36)?.as_chunks().0;
    Ok(std::array::from_fn(|position| i32::from_le_bytes(members[position])))
}

fn universal(call: &mut Call<'_>, seconds: i64) -> Outcome<BrokenDown> {
    // The zone may have leap seconds.
    call.time_zone(Lookup::Once)?;
    let members = host::calendar_time(seconds).ok_or(Errno(EOVERFLOW))?;
    Ok(BrokenDown { members, offset: 0, zone_name: call.zone_name("GMT")? })
}

fn local(call: &mut Call<'_>, seconds: i64, lookup: Lookup) -> Outcome<BrokenDown> {
    let zone = call.time_zone(lookup)?;
    let period = zone.period_at(seconds)?;
    let offset = period.ut_offset().into();
    let mut members =
        host::calendar_time(seconds.saturating_add(offset)).ok_or(Errno(EOVERFLOW))?;
    members[IS_SUMMER] = period.is_dst().into();
    call.publish_zone(&zone, Some(seconds))?;
    Ok(BrokenDown { members, offset, zone_name: call.zone_name(period.time_zone_designation())? })
}

/// The local time of the `time_t` that the first argument points to.
fn local_argument(call: &mut Call<'_>, lookup: Lookup) -> Outcome<BrokenDown> {
    let seconds = seconds_argument(call)?;
    local(call, seconds, lookup)
}

/// The result of `mktime`. Excess seconds are those that pass, even across a change of the clocks.
fn local_seconds(call: &mut Call<'_>, mut members: CalendarTime) -> Outcome<i64> {
    let (zone, second) = (call.time_zone(Lookup::Always)?, members[0]);
    members[0] = second.clamp(0, 59);
    let shown = host::seconds_of(members).ok_or(Errno(EOVERFLOW))?;
    let is_summer = (members[IS_SUMMER] >= 0).then_some(members[IS_SUMMER] > 0);
    let time = zone.time_of(shown, is_summer, call.libc.zones.latest_offset)?;
    call.libc.zones.latest_offset = shown - time;
    Ok(time + i64::from(second) - i64::from(members[0]))
}

/// The text of `%Z` for the `struct tm` at an address.
fn name_of_zone(call: &mut Call<'_>, address: Address, is_summer: i32) -> Outcome<Vec<u8>> {
    let name = call.load(address + ZONE_NAME, 8)?;
    let name = if name == 0 { Vec::new() } else { call.string(name)?.to_vec() };
    Ok(match is_summer {
        _ if !name.is_empty() => name,
        ..0 => name,
        0 | 1 => call.published_zone_name(is_summer == 1)?.into(),
        _ => b"?".into(),
    })
}

/// Implements `strftime`. It reads the members beyond those of ISO C only if the format needs them.
fn strftime(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, _, address] = call.arguments();
    let (given, members) = (call.string_argument(2)?, load_members(call, address)?);
    let (mut rest, mut format, mut offset, mut name) = (&given[..], Vec::new(), 0, Vec::new());
    while let Some(start) = rest.iter().position(|&byte| byte == b'%') {
        let modifiers = rest[start + 1..].iter().take_while(|it| b"_-^#0123456789EO".contains(it));
        let end = rest.len().min(start + modifiers.count() + 2);
        format.extend_from_slice(&rest[..end]);
        match rest[start + 1..end] {
            [.., b'z'] if members[IS_SUMMER] >= 0 => {
                offset = call.load(address + OFFSET_FROM_UTC, 8)? as i64;
            }
            [.., b'Z'] => name = name_of_zone(call, address, members[IS_SUMMER])?,
            // The host would count them in its own zone.
            [b's'] => {
                format.truncate(format.len() - 2);
                format.extend(local_seconds(call, members)?.to_string().bytes());
            }
            [.., b's'] => return unsupported("'%s' with a flag or a width in 'strftime'"),
            _ => {}
        }
        rest = &rest[end..];
    }
    format.extend_from_slice(rest);
    let text = host::print_time(&format, members, offset, &name, size.min(MAX_TEXT) as usize);
    call.machine.charge(size.min(MAX_TEXT) / 16 + 8 * format.len() as u64);
    if text.is_empty() && size > MAX_TEXT && !format.is_empty() {
        return unsupported("a very long text of 'strftime'");
    } else if size > 0 {
        call.write_string(buffer, &text)?;
    }
    Ok(text.len() as u64)
}

/// The text of `asctime`, in a buffer or else in static storage.
fn date(call: &mut Call<'_>, time: CalendarTime, buffer: Option<Address>) -> Outcome {
    const STATIC_SIZE: usize = 114;
    const BUFFER_SIZE: usize = 26;
    let [second, minute, hour, day, month, year, weekday, ..] = time;
    let name = |names: &'static str, position: i32| {
        usize::try_from(position).ok().and_then(|it| names.split(' ').nth(it)).unwrap_or("???")
    };
    let two_digits = |it: i32| format!("{it:0width$}", width = 2 + usize::from(it < 0));
    let text = format!(
        "{} {}{day:3} {} {}\n",
        name("Sun Mon Tue Wed Thu Fri Sat", weekday),
        name("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec", month),
        [hour, minute, second].map(two_digits).join(":"),
        year.checked_add(1900).ok_or(Errno(EOVERFLOW))?,
    );
    let address = match buffer {
        Some(_) if text.len() >= BUFFER_SIZE => return error(EOVERFLOW),
        Some(address) => address,
        None => call.static_object("the result of `asctime` and `ctime`", STATIC_SIZE as u64)?,
    };
    call.write_string(address, text.as_bytes())?;
    Ok(address)
}
