//! Generates the login script in `users/`.

use std::fmt::Write as _;

use super::Artifacts;
use crate::generate::Compilation;
use crate::language::design::{Addition, Component};

pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let (d, mut settings) = (&c.design, String::new());
    if d.queues.is_empty() || !d.adds(Addition::UserAccess) {
        return;
    }

    // Without this line, the script uses the server of the administrator's kubeconfig.
    if d.cluster.supplier(Component::Kubernetes).is_bundle()
        && let Some(files) = super::control_plane::Files::of(c)
    {
        let host = files.endpoint();
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let _ = writeln!(settings, "server https://{host}:6443");
    }
    if let Some((issuer, login)) = d.cluster.issuer() {
        let _ = writeln!(settings, "issuer {issuer}\nclient {}", login.client);
        // Unlike this scope, `groups` is no standard, and Keycloak refuses it by default.
        if login.user_claim == "email" {
            settings += "options --oidc-extra-scope=email\n";
        }
    }
    for queue in d.queues.iter() {
        let _ = writeln!(settings, "queue:{} {}", queue.name, queue.default_namespace());
    }
    artifacts.text("users/login.txt", settings);
    artifacts.text("users/login.sh", include_str!("login.sh"));
}
