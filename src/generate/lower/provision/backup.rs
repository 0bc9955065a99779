//! The settings and the timer of `aic-backup`.

use std::collections::BTreeSet;

use super::{Builder, SERVERS, Step};
use crate::language::design::effects;
use crate::language::design::{Family, StorageKind};
use crate::support::base::escape::shell_word;

const SETTINGS: &str = "control-plane/backup.conf";

pub(super) fn add(builder: &mut Builder, save: &str, load: &str) {
    let design = &builder.c.design;
    let Some(backup) = design.control_plane.as_ref().and_then(|p| p.backup.as_ref()) else {
        return;
    };
    let (mut nfs, mut options, mut url, mut signing_region) = Default::default();
    match &design.storages[backup.storage].kind {
        StorageKind::Nfs(server) => {
            (nfs, options) = (server.server.clone(), server.options.join(","))
        }
        StorageKind::S3 { bucket, region, endpoint, .. } => {
            let region = region.as_deref().or(design.cluster.region.as_deref());
            let region = region.unwrap_or("us-east-1");
            let aws = format!("https://s3.{region}.amazonaws.com");
            url = format!("{}/{bucket}", endpoint.as_ref().unwrap_or(&aws).trim_end_matches('/'));
            signing_region = region.to_owned();
        }
        _ => return,
    }
    let plan = &mut builder.plan;
    plan.backup_needs_credentials = !String::is_empty(&url);
    let settings: [(&str, &str); 12] = [
        ("cluster", &plan.cluster),
        ("release", &plan.release),
        ("endpoint", &plan.endpoint),
        ("kubectl", &plan.kubectl),
        ("save", save),
        ("load", load),
        ("every", &backup.every.whole().to_string()),
        ("keep", &backup.keep.to_string()),
        ("nfs", String::as_str(&nfs)),
        ("options", String::as_str(&options)),
        ("bucket", &url),
        ("region", String::as_str(&signing_region)),
    ];
    let settings = settings.map(|(name, value)| format!("{name}={}\n", shell_word(value))).concat();
    let proxy = plan
        .environment
        .iter()
        .map(|(name, value)| format!("export {name}={}\n", shell_word(value)));
    let text = format!("# The settings of aic-backup.\n{settings}{}", String::from_iter(proxy));
    builder.artifacts.text(SETTINGS, text);
    builder.file(&[effects::BACKUP], SETTINGS, "/etc/aic/backup.conf", SERVERS, "");
    builder.script("aic-backup", include_str!("scripts/aic-backup.sh"));
    if let Some(step) = programs(design.cluster.os.family(), !url.is_empty()) {
        builder.step(step);
    }
    let units =
        [include_str!("scripts/aic-backup.service"), include_str!("scripts/aic-backup.timer")];
    builder.timer(effects::BACKUP, "backup", "Schedule the backups", units, SERVERS);
}

/// Provides the script's programs. The playbook runs this step before replacing the script.
fn programs(family: Family, uses_s3: bool) -> Option<Step> {
    let name = "backup-packages";
    if family == Family::Flatcar {
        let find = "PATH=$PATH:/opt/bin command -v rclone";
        let step = Step::new(effects::BACKUP, name, "Check that rclone is in /opt/bin", find);
        return uses_s3.then(|| step.unless(find).on(SERVERS));
    }

    let mut packages = BTreeSet::from(["gzip".into(), "openssl".into()]);
    if uses_s3 {
        packages.insert("rclone".into());
    }
    Some(super::host::install(effects::BACKUP, name, &packages).on(SERVERS))
}
