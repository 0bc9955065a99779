//! The settings in the scripts of a pool.

/// The settings of a disk script. Its file name says what it does with the disks.
#[derive(PartialEq)]
pub(crate) struct DiskTask<'a> {
    pub name: &'a str,
    pub bus: &'a str,
    pub count: &'a str,
    pub smallest: &'a str,
    pub is_striped: bool,
}

impl<'a> DiskTask<'a> {
    /// `None` if the hosts of the pool have different settings.
    pub fn read(script: &'a str) -> Option<Self> {
        let setting = |key: &str| script.lines().find_map(|line| line.strip_prefix(key));
        let Some(name) = setting("name=") else { return Self::read_older(script) };

        Some(Self {
            name,
            bus: setting("bus=").unwrap_or("nvme"),
            count: setting("count=")?,
            smallest: setting("smallest=")?,
            is_striped: script.lines().last() == Some("mount_striped_disks"),
        })
    }
}
