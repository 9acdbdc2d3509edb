// SPDX-License-Identifier: Apache-2.0
//! The time zone that `TZ` selects: a rule of POSIX, or a file of the simulated system. Without that
//! variable, it is UTC. A run ends at a value that glibc would only partly understand.

use std::rc::Rc;

use cfa_passes::Storage;
use cfa_vm::{Address, Channel, Stop, ThreadEvent};
use tz::timezone::TransitionRule;
use tz::{LocalTimeType, TimeZone, TimeZoneSettings};

use crate::call::{Call, Outcome, error, unsupported};
use crate::descriptors::WORKING_DIRECTORY;
use crate::file_system::{Links, NodeKind};

const ZONE_FOLDER: &[u8] = b"/usr/share/zoneinfo";
/// The variables that describe the zone.
const VARIABLES: [&str; 3] = ["tzname", "timezone", "daylight"];
/// The threads that use those variables synchronise on glibc's lock of the zone.
const LOCK: Channel = Channel::Object(1);
/// The steps and the distance, in seconds, in which `mktime` seeks summer time or standard time.
const SEARCH_STEP: i64 = 601_200;
const SEARCH_DISTANCE: i64 = 229_222_800;
const HOUR: i64 = 3600;
/// The work of reading a zone, in instructions.
const LOAD_WORK: u64 = 2000;

/// When a function looks at `TZ`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lookup {
    Always,
    /// Only if no function has done so before.
    Once,
}

/// What a process knows about time zones.
#[derive(Clone, Default)]
pub(crate) struct Zones {
    current: Option<Rc<Zone>>,
    /// The time of the latest conversion to local time in the current zone.
    latest_time: Option<i64>,
    /// The offset from UTC that `mktime` has used last.
    pub(super) latest_offset: i64,
    /// The abbreviations that have been handed to the program.
    names: Vec<(Rc<str>, Address)>,
}

pub(super) struct Zone {
    /// The value of `TZ`.
    setting: Option<Vec<u8>>,
    rules: TimeZone,
}

/// The values of the [`VARIABLES`].
struct Description<'z> {
    names: [&'z str; 2],
    standard_offset: i32,
    has_summer_time: bool,
}

impl<'z> Description<'z> {
    fn of(standard: &'z LocalTimeType, summer: &'z LocalTimeType) -> Self {
        Self {
            names: [standard, summer].map(LocalTimeType::time_zone_designation),
            standard_offset: standard.ut_offset(),
            has_summer_time: standard.ut_offset() != summer.ut_offset(),
        }
    }
}

impl Zone {
    /// The kind of local time that applies at a `time`.
    pub(super) fn period_at(&self, time: i64) -> Outcome<&LocalTimeType> {
        let rules = self.rules.as_ref();
        let is_yearly = matches!(rules.extra_rule(), Some(TransitionRule::Alternate(_)));
        if time < 0 && is_yearly && rules.transitions().is_empty() {
            return unsupported("a rule of summer time before 1970");
        }
        rules.find_local_time_type(time).or_else(|_| error(libc::EOVERFLOW))
    }

    /// The time at which the clocks show `shown`, which counts their seconds since 1970. If they
    /// do so twice, and it is unknown whether that `is_summer` time, the latest `offset` decides.
    pub(super) fn time_of(&self, shown: i64, is_summer: Option<bool>, offset: i64) -> Outcome<i64> {
        let by = |period: &LocalTimeType| shown - i64::from(period.ut_offset());
        let guess = self.period_at(by(self.period_at(shown - offset)?))?;
        let period = self.period_at(by(guess))?;
        if by(period) != by(guess) {
            // The clocks skip that time.
            return match [guess, period].map(|it| it.is_dst() == is_summer.unwrap_or(false)) {
                [true, false] => Ok(by(guess)),
                [false, true] => Ok(by(period)),
                _ => unsupported("a local time that a change of the zone has skipped"),
            };
        }
        let time = by(period);
        let Some(is_summer) = is_summer.filter(|&it| it != period.is_dst()) else {
            return Ok(time);
        };
        if self.rules.as_ref().local_time_types().iter().any(|it| it.is_dst() == is_summer) {
            for distance in (SEARCH_STEP..SEARCH_DISTANCE).step_by(SEARCH_STEP as usize) {
                for near in [time - distance, time + distance] {
                    let period = self.period_at(near)?;
                    if period.is_dst() == is_summer {
                        return Ok(by(period));
                    }
                }
            }
        }
        Ok(if is_summer { time - HOUR } else { time + HOUR })
    }

    /// How glibc describes the zone after reading it, or else after a conversion of `time`.
    fn describe(&self, time: Option<i64>) -> Description<'_> {
        let rules = self.rules.as_ref();
        let (changes, kinds) = (rules.transitions(), rules.local_time_types());
        let past = time.map(|time| changes.partition_point(|it| it.unix_leap_time() <= time));
        match rules.extra_rule() {
            _ if !changes.is_empty() && past != Some(changes.len()) => {}
            Some(TransitionRule::Fixed(only)) => return Description::of(only, only),
            Some(TransitionRule::Alternate(it)) => return Description::of(it.std(), it.dst()),
            None => {}
        }
        let periods = changes.iter().map(|it| &kinds[it.local_time_type_index()]);
        let standard = periods.clone().rfind(|it| !it.is_dst()).unwrap_or(&kinds[0]);
        let summer = periods.clone().rfind(|it| it.is_dst()).unwrap_or(standard);
        let mut description = Description::of(standard, summer);
        if let Some(past) = past {
            let next = |is_summer| match past {
                0 => kinds.iter().find(|it| it.is_dst() == is_summer),
                _ => periods.clone().skip(past - 1).find(|it| it.is_dst() == is_summer),
            };
            let standard = next(false).unwrap_or(&kinds[0]);
            description.names = Description::of(standard, next(true).unwrap_or(standard)).names;
        }
        description
    }
}

impl Call<'_> {
    /// The zone of the process.
    pub(super) fn time_zone(&mut self, lookup: Lookup) -> Outcome<Rc<Zone>> {
        let current = self.libc.zones.current.clone();
        if let (Some(zone), Lookup::Once) = (&current, lookup) {
            return Ok(Rc::clone(zone));
        }
        let setting = self.value_of_variable(b"TZ")?;
        if let Some(zone) = current.filter(|it| it.setting == setting) {
            self.pass_lock_of_zone();
            return Ok(zone);
        }
        let rules = self.read_rules(setting.as_deref().unwrap_or_default())?;
        let zone = Rc::new(Zone { setting, rules });
        self.libc.zones.current = Some(Rc::clone(&zone));
        self.publish_zone(&zone, None)?;
        Ok(zone)
    }

    fn read_rules(&mut self, setting: &[u8]) -> Outcome<TimeZone> {
        let setting = setting.strip_prefix(b":").unwrap_or(setting);
        let rule = match setting {
            b"" | b"UTC" | b"Etc/UTC" | b"/etc/localtime" => "UTC0",
            b"GMT" => "GMT0",
            _ => str::from_utf8(setting).unwrap_or_default(),
        };
        let without_files = TimeZoneSettings::new(&[], |_| Err("no file is read".into()));
        if rule.trim() == rule
            && let Ok(rules) = without_files.parse_posix_tz(rule)
        {
            return Ok(rules);
        }
        self.machine.charge(LOAD_WORK);
        let folder = self.value_of_variable(b"TZDIR")?.filter(|it| !it.is_empty());
        let name = match setting {
            [b'/', ..] => setting.to_vec(),
            _ => [folder.as_deref().unwrap_or(ZONE_FOLDER), b"/", setting].concat(),
        };
        let place = self.libc.resolve_at(WORKING_DIRECTORY, &name, Links::Followed).ok();
        let file = place.and_then(|place| place.node);
        let file = file.filter(|&it| self.libc.files.node(it).kind == NodeKind::File);
        match file.and_then(|it| TimeZone::from_tz_data(self.libc.contents(it).0).ok()) {
            Some(rules) if rules.as_ref().leap_seconds().is_empty() => Ok(rules),
            Some(_) => unsupported("a time zone with leap seconds"),
            None => unsupported("a time zone that is neither a complete rule nor a known file"),
        }
    }

    /// The string for an abbreviation, which stays valid for ever.
    pub(super) fn zone_name(&mut self, name: &str) -> Result<Address, Stop> {
        if let Some(&(_, address)) = self.libc.zones.names.iter().find(|it| *it.0 == *name) {
            return Ok(address);
        }
        let address = self.constant_string(name.as_bytes())?;
        self.libc.zones.names.push((name.into(), address));
        Ok(address)
    }

    /// An element of `tzname`, after `tzset`.
    pub(super) fn published_zone_name(&mut self, is_summer: bool) -> Outcome<String> {
        let zone = self.time_zone(Lookup::Always)?;
        Ok(zone.describe(self.libc.zones.latest_time).names[usize::from(is_summer)].into())
    }

    /// Lets the threads synchronise if the program has any of the [`VARIABLES`], and returns whether it has.
    fn pass_lock_of_zone(&self) -> bool {
        let is_visible = VARIABLES.iter().any(|name| self.is_left_to_library(name));
        if is_visible {
            self.machine.announce(ThreadEvent::Acquire(LOCK));
            self.machine.announce(ThreadEvent::Release(LOCK));
        }
        is_visible
    }

    /// Sets the [`VARIABLES`] after the `zone` has been read, or after a conversion of `time`.
    pub(super) fn publish_zone(&mut self, zone: &Zone, time: Option<i64>) -> Outcome<()> {
        self.libc.zones.latest_time = time;
        if !self.pass_lock_of_zone() {
            return Ok(());
        }
        let Description { names, standard_offset, has_summer_time } = zone.describe(time);
        self.set_zone_names(names)?;
        let west = -i64::from(standard_offset) as u64;
        for (name, size, value) in [("timezone", 8, west), ("daylight", 4, has_summer_time.into())]
        {
            if self.is_left_to_library(name) && self.variable(name, size)? != Some(value) {
                self.set_variable(name, size, value)?;
            }
        }
        self.pass_lock_of_zone();
        Ok(())
    }

    /// Sets `tzname`, if the program declares it.
    pub(crate) fn set_zone_names(&mut self, names: [&str; 2]) -> Result<(), Stop> {
        let code = self.machine.code();
        if let Some(&Storage::Object(object)) =
            code.executable().symbols.library_variables.get("tzname")
            && self.is_left_to_library("tzname")
        {
            for (element, name) in (code.address_of(object)..).step_by(8).zip(names) {
                let name = self.zone_name(name)?;
                if self.load(element, 8)? != name {
                    self.store(element, 8, name)?;
                }
            }
        }
        Ok(())
    }
}
