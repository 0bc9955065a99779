//! The daemons that Rook starts for a Ceph cluster. The manifests and placement share these values.

/// The requests of one daemon. Its memory limit is twice the request.
#[derive(Clone, Copy)]
pub struct Daemon {
    pub name: &'static str,
    pub cpus: i64,
    pub gibibytes: i64,
}

pub const MONITOR: Daemon = Daemon { name: "mon", cpus: 2, gibibytes: 4 };
pub const MANAGER: Daemon = Daemon { name: "mgr", cpus: 2, gibibytes: 2 };
pub const OSD: Daemon = Daemon { name: "osd", cpus: 2, gibibytes: 8 };
pub const METADATA_SERVER: Daemon = Daemon { name: "mds", cpus: 4, gibibytes: 16 };
pub const OBJECT_GATEWAY: Daemon = Daemon { name: "rgw", cpus: 4, gibibytes: 8 };

/// Managers, and the servers of each file system and object store, run in pairs.
pub const PAIR: usize = 2;
