// SPDX-License-Identifier: Apache-2.0
//! Name lookup. The only host with a name is `localhost`, and services are those of `/etc/services`.

use std::net::{IpAddr, Ipv4Addr};

use cfa_vm::Address;
use libc::{AF_INET, AF_INET6, AF_UNSPEC, EAI_NONAME, SOCK_DGRAM, SOCK_RAW, SOCK_STREAM};
use test_case::Endpoint;

use super::sockets::{family_of, own_address};
use crate::call::{Call, Error, Outcome};
use crate::library::{Definition, function};
use crate::system::HOST_NAME;

/// The size of `struct addrinfo`, and the offsets of its address and of its successor.
const INFORMATION_SIZE: u64 = 48;
const ADDRESS_OFFSET: u64 = 24;
const NEXT_OFFSET: u64 = 40;
/// The size of `struct hostent`, and of what it points to apart from its name.
const HOST_SIZE: u64 = 32;
const HOST_DATA_SIZE: u64 = 32;
const MAX_HOST_NAME: usize = 255;
const EAI_ADDRFAMILY: i32 = -9;
const HOST_NOT_FOUND: u64 = 1;
const KINDS: [(i32, i32, &str); 3] = [
    (SOCK_STREAM, libc::IPPROTO_TCP, "tcp"),
    (SOCK_DGRAM, libc::IPPROTO_UDP, "udp"),
    (SOCK_RAW, 0, ""),
];

pub(super) const FUNCTIONS: &[Definition] = &[
    function("getaddrinfo", |call| getaddrinfo(call).map(|code| code as u64)),
    function("freeaddrinfo", |call| {
        let mut next = call.argument(0);
        while let entry @ 1.. = next {
            next = call.load(entry + NEXT_OFFSET, 8)?;
            call.free(entry)?;
        }
        Ok(0)
    }),
    function("getnameinfo", |call| getnameinfo(call).map(|code| code as u64)),
    function("gethostbyname", |call| {
        host_by_name(call, AF_INET)
            .and_then(|host| static_host(call, host, "the result of `gethostbyname`"))
    }),
    function("gethostbyname2", |call| {
        host_by_name(call, call.int(1))
            .and_then(|host| static_host(call, host, "the result of `gethostbyname2`"))
    }),
    function("gethostbyname_r", |call| {
        host_by_name(call, AF_INET).and_then(|host| reentrant_host(call, host, 1))
    }),
    function("gethostbyaddr", |call| {
        host_by_address(call)
            .and_then(|host| static_host(call, host, "the result of `gethostbyaddr`"))
    }),
    function("gethostbyaddr_r", |call| {
        host_by_address(call).and_then(|host| reentrant_host(call, host, 3))
    }),
    function("__h_errno_location", host_error),
];

/// A name with one of its addresses.
type Host = (Vec<u8>, IpAddr);

pub(super) fn octets(address: IpAddr) -> Vec<u8> {
    match address {
        IpAddr::V4(address) => address.octets().into(),
        IpAddr::V6(address) => address.octets().into(),
    }
}

/// The address that a text spells. As for `inet_aton`, its last number fills all remaining bytes.
fn parse_address(text: &[u8]) -> Option<IpAddr> {
    let text =
        str::from_utf8(text).ok().filter(|it| !it.contains('+') && it.len() <= MAX_HOST_NAME)?;
    if text.contains(':') {
        return text.parse().ok();
    }
    let number = |part: &str| match part.strip_prefix("0x").or(part.strip_prefix("0X")) {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => u32::from_str_radix(part, if part.starts_with('0') { 8 } else { 10 }).ok(),
    };
    let mut numbers: Vec<u32> = text.split('.').map(number).collect::<Option<_>>()?;
    let mut bytes = numbers.pop()?.to_be_bytes();
    for (position, number) in numbers.into_iter().enumerate() {
        *bytes[..3].get_mut(position).filter(|it| **it == 0)? = number.try_into().ok()?;
    }
    Some(Ipv4Addr::from(bytes).into())
}

fn addresses_of(name: &[u8]) -> Vec<IpAddr> {
    if name.eq_ignore_ascii_case(HOST_NAME) {
        return vec![own_address(AF_INET6, true), own_address(AF_INET, true)];
    }
    Vec::from_iter(parse_address(name))
}

/// The port and the name of the first service of a `protocol` that `accepts` accepts under any of its names.
fn find_service(
    call: &mut Call<'_>,
    protocol: &str,
    accepts: impl Fn(u16, &str) -> bool,
) -> Option<(u16, String)> {
    let node = call.libc.lookup(b"/etc/services")?;
    let text = String::from_utf8_lossy(call.libc.contents(node).0);
    call.machine.charge(text.len() as u64);
    text.lines().find_map(|line| {
        let mut words = line.split('#').next()?.split_whitespace();
        let (name, (port, own)) = (words.next()?, words.next()?.split_once('/')?);
        let port = port.parse().ok()?;
        (own == protocol && words.chain([name]).any(|it| accepts(port, it)))
            .then(|| (port, name.into()))
    })
}

fn getaddrinfo(call: &mut Call<'_>) -> Outcome<i32> {
    let [host, service, hints, mut link] = call.arguments();
    let mut settings = [0; 4];
    for (position, setting) in (0..).zip(&mut settings).filter(|_| hints != 0) {
        *setting = call.load(hints + 4 * position, 4)? as i32;
    }
    let [options, family, kind, protocol] = settings;
    let name = (host != 0).then(|| call.string_argument(0)).transpose()?.filter(|it| it != b"*");
    if name.is_none() && service == 0 {
        return Ok(EAI_NONAME);
    } else if name.is_none() && options & libc::AI_CANONNAME != 0 {
        return Ok(libc::EAI_BADFLAGS);
    } else if ![AF_UNSPEC, AF_INET, AF_INET6].contains(&family) {
        return Ok(libc::EAI_FAMILY);
    }
    let service = if service == 0 {
        String::new()
    } else {
        String::from_utf8_lossy(call.string(service)?).into()
    };
    let number =
        if service.is_empty() { Some(0) } else { service.trim_start().parse::<u32>().ok() };
    if number.is_none() && options & libc::AI_NUMERICSERV != 0 {
        return Ok(EAI_NONAME);
    }
    let mut services = Vec::new();
    for (own_kind, own_protocol, label) in KINDS {
        if [0, own_kind].contains(&kind)
            && ([0, own_protocol].contains(&protocol) || kind == SOCK_RAW)
        {
            let port = number
                .map(|it| it as u16)
                .or_else(|| Some(find_service(call, label, |_, it| it == service)?.0));
            services.extend(port.map(|port| (own_kind, own_protocol.max(protocol), port)));
        }
    }
    if services.is_empty() {
        return Ok(if number.is_some() { libc::EAI_SOCKTYPE } else { libc::EAI_SERVICE });
    }
    let mut addresses = match &name {
        None if options & libc::AI_PASSIVE != 0 => {
            vec![own_address(AF_INET, false), own_address(AF_INET6, false)]
        }
        None => addresses_of(HOST_NAME),
        Some(name) if options & libc::AI_NUMERICHOST != 0 => Vec::from_iter(parse_address(name)),
        Some(name) => addresses_of(name),
    };
    match addresses[..] {
        [] => return Ok(EAI_NONAME),
        [IpAddr::V4(only)] if family == AF_INET6 && options & libc::AI_V4MAPPED != 0 => {
            addresses = vec![only.to_ipv6_mapped().into()]
        }
        _ => addresses.retain(|&it| [AF_UNSPEC, family_of(it)].contains(&family)),
    }
    let mut canonical = name.filter(|_| options & libc::AI_CANONNAME != 0);
    for &address in &addresses {
        for &(kind, protocol, port) in &services {
            let encoded = Endpoint::Internet((address, port).into()).encode();
            let name = canonical.take().map_or(Vec::new(), |name| [&name[..], &[0]].concat());
            let entry = call.allocate(INFORMATION_SIZE + (encoded.len() + name.len()) as u64)?;
            let data = entry + INFORMATION_SIZE;
            let name_address = if name.is_empty() { 0 } else { data + encoded.len() as u64 };
            call.store_ints(
                entry,
                &[options, family_of(address), kind, protocol, encoded.len() as i32, 0],
            )?;
            call.store_words(entry + ADDRESS_OFFSET, &[data, name_address, 0])?;
            call.machine.memory.write(data, &[encoded, name].concat())?;
            call.store(link, 8, entry)?;
            link = entry + NEXT_OFFSET;
        }
    }
    Ok(if addresses.is_empty() { EAI_ADDRFAMILY } else { 0 })
}

fn getnameinfo(call: &mut Call<'_>) -> Outcome<i32> {
    let ([address, size, host, host_size, service, service_size], options) =
        (call.arguments(), call.int(6));
    let family =
        if address == 0 || (size as u32) < 2 { AF_UNSPEC } else { call.load(address, 2)? as i32 };
    if ![AF_INET, AF_INET6, libc::AF_UNIX].contains(&family) {
        return Ok(libc::EAI_FAMILY);
    }
    let texts = match call.load_endpoint(family, address, size) {
        Ok(Endpoint::Internet(it)) => {
            let has_name =
                options & libc::NI_NUMERICHOST == 0 && addresses_of(HOST_NAME).contains(&it.ip());
            if !has_name && host != 0 && options & libc::NI_NAMEREQD != 0 {
                return Ok(EAI_NONAME);
            }
            let protocol = if options & libc::NI_DGRAM == 0 { "tcp" } else { "udp" };
            let is_looked_up = service != 0 && options & libc::NI_NUMERICSERV == 0;
            let known = is_looked_up
                .then(|| find_service(call, protocol, |port, _| port == it.port()))
                .flatten();
            [
                if has_name { HOST_NAME.to_vec() } else { it.ip().to_string().into() },
                known.map_or(it.port().to_string(), |it| it.1).into(),
            ]
        }
        Ok(Endpoint::Local(path)) => [HOST_NAME.to_vec(), path.to_vec()],
        Err(Error::Errno(_)) if family == libc::AF_UNIX => [HOST_NAME.to_vec(), Vec::new()],
        Ok(Endpoint::Netlink(_)) | Err(Error::Errno(_)) => return Ok(libc::EAI_FAMILY),
        Err(stop) => return Err(stop),
    };
    for (text, (buffer, size)) in
        texts.iter().zip([(host, host_size as u32), (service, service_size as u32)])
    {
        if buffer != 0 && size != 0 {
            if text.len() >= size as usize {
                return Ok(libc::EAI_OVERFLOW);
            }
            call.write_string(buffer, text)?;
        }
    }
    Ok(0)
}

fn host_error(call: &mut Call<'_>) -> Outcome {
    Ok(call.static_object("`h_errno`", 4)?)
}

fn host_by_name(call: &mut Call<'_>, family: i32) -> Outcome<Option<Host>> {
    let name = call.string_argument(0)?;
    Ok(addresses_of(&name).into_iter().find(|&it| family_of(it) == family).map(|it| (name, it)))
}

fn host_by_address(call: &mut Call<'_>) -> Outcome<Option<Host>> {
    let own = own_address(call.int(2), true);
    let given = call.machine.memory.read(call.argument(0), (call.argument(1) as u32).into())?;
    Ok((given == octets(own)).then(|| (HOST_NAME.to_vec(), own)))
}

/// Fills the `struct hostent` at `entry`, with its lists and its name at `data`.
fn store_host(
    call: &mut Call<'_>,
    (name, address): &Host,
    entry: Address,
    data: Address,
) -> Outcome {
    let bytes = octets(*address);
    call.store_words(data, &[data + 16, 0])?;
    call.machine.memory.write(data + 16, &bytes)?;
    call.write_string(data + HOST_DATA_SIZE, name)?;
    call.store_words(
        entry,
        &[
            data + HOST_DATA_SIZE,
            data + 8,
            family_of(*address) as u64 | (bytes.len() as u64) << 32,
            data,
        ],
    )?;
    Ok(entry)
}

/// Returns a host in the static object that `what` describes.
fn static_host(call: &mut Call<'_>, host: Option<Host>, what: &'static str) -> Outcome {
    let Some(host) = host else {
        let error = host_error(call)?;
        return Ok(call.store(error, 4, HOST_NOT_FOUND).map(|()| 0)?);
    };
    let entry = call.static_object(what, HOST_SIZE + HOST_DATA_SIZE + MAX_HOST_NAME as u64 + 1)?;
    store_host(call, &host, entry, entry + HOST_SIZE)
}

/// Returns a host through the five arguments from the position `first` on.
fn reentrant_host(call: &mut Call<'_>, host: Option<Host>, first: usize) -> Outcome {
    let [entry, buffer, size, result, error] = std::array::from_fn(|at| call.argument(first + at));
    let data = buffer.next_multiple_of(8);
    call.store(result, 8, 0)?;
    match host {
        None => call.store(error, 4, HOST_NOT_FOUND)?,
        Some((name, _)) if size <= data - buffer + HOST_DATA_SIZE + name.len() as u64 => {
            return Ok(libc::ERANGE as u64);
        }
        Some(host) => {
            store_host(call, &host, entry, data)?;
            call.store(result, 8, entry)?;
        }
    }
    Ok(0)
}
