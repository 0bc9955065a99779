//! The server in a URL, in `HOST:PORT`, or in the location of a file system.

use std::net::IpAddr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Endpoint<'a> {
    /// A DNS name, or an IP address without brackets.
    pub host: &'a str,
    pub port: Option<u16>,
}

impl<'a> Endpoint<'a> {
    /// Reads `SCHEME://[USER@]HOST[:PORT]/PATH`, `//HOST/SHARE`, `HOST[:PORT][:/PATH]` and Lustre's
    /// `HOST@NETWORK:/PATH`. Of a list of servers, it returns the first.
    pub fn parse(text: &'a str) -> Option<Self> {
        let authority = match text.split_once("://") {
            Some((_scheme, rest)) => rest.split(['/', '?', '#']).next()?.rsplit('@').next()?,
            None => {
                text.split(":/").next()?.trim_start_matches('/').split(['/', '@', ',']).next()?
            }
        };
        if authority.parse::<IpAddr>().is_ok() {
            return Some(Self { host: authority, port: None });
        }

        let (host, port) = match authority.rsplit_once(':') {
            Some((host, "")) => (host, None),
            Some((host, port)) if !authority.ends_with(']') => (host, Some(port.parse().ok()?)),
            _ => (authority, None),
        };
        url::Host::parse(host).ok()?;
        Some(Self { host: host.trim_matches(['[', ']']), port })
    }

    pub fn address(self) -> Option<IpAddr> {
        self.host.parse().ok()
    }

    pub fn is_loopback(self) -> bool {
        self.host == "localhost" || self.address().is_some_and(|address| address.is_loopback())
    }
}

#[cfg(test)]
mod tests {
    use super::Endpoint;

    #[test]
    fn every_form_has_the_same_host() {
        let forms = "H H:80 H:/a H:80:/a //H/a H@tcp:b@tcp:/a H,b:/a https://me:word@H:80/a?b";
        for host in ["10.0.0.1", "[fd00::1]", "filer.example.com"] {
            for form in forms.split(' ') {
                let text = form.replace('H', host);
                assert_eq!(
                    Endpoint::parse(&text).unwrap().host,
                    host.trim_matches(['[', ']']),
                    "{text}"
                );
            }
        }
    }

    #[test]
    fn damaged_servers_are_refused() {
        for text in ["", ":/a", "a:99999", "a:b:/c", "10.0.0.256:/a", "[fd00::1:/a", "a b:/c"] {
            assert_eq!(Endpoint::parse(text), None, "{text}");
        }
    }
}
