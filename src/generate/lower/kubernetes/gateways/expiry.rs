//! Watches a certificate that the user supplies. No exporter in the bundle reads Secrets, so a
//! CronJob fails if the certificate expires soon, and an alert reports that.

use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec, JobSpec, JobTemplateSpec};
use k8s_openapi::api::core::v1::{
    Capabilities, Container, KeyToPath, PodSecurityContext, PodSpec, PodTemplateSpec,
    ResourceRequirements, SeccompProfile, SecretVolumeSource, SecurityContext, Volume,
};

use super::GatewayRoutes;
use crate::generate::lower::kinds::{amounts, non_empty, strings};
use crate::generate::lower::object::Document;
use crate::language::design::{Design, GATEWAYS, Gateway, GatewayController, Issuer};
use crate::plan::objects::kinds::containers::mount;
use crate::support::base::names::shortened;
use crate::support::versions;

/// The alert starts this long before the expiry. cert-manager renews 30 days before it by default.
pub(in super::super) const WARNING_DAYS: u32 = 21;

/// The name of the CronJob and of the Secret, if the gateway has such a check.
pub(in super::super) fn check<'a>(
    design: &Design,
    gateway: &'a Gateway,
) -> Option<(String, &'a str)> {
    let Issuer::Secret { secret } = &gateway.certificate.as_ref()?.issuer else { return None };
    let has_own_secret =
        gateway.controller != GatewayController::Site && !gateway.controller.reads_ingresses();
    let name = shortened(&format!("{}-certificate", gateway.name), 52);
    (has_own_secret && design.has_alert_rules()).then_some((name, secret))
}

/// Creates a certificate's Secret, or replaces it. The client's apply would copy the key into an
/// annotation.
pub(crate) fn tls_command(namespace: &str, name: &str) -> String {
    let [name, namespace] = [name, namespace].map(crate::support::base::escape::shell_word);
    format!(
        "kubectl create secret tls {name} -n {namespace} --cert=tls.crt --key=tls.key \
        --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -"
    )
}

pub(super) fn cron_job(ctx: &GatewayRoutes) -> Option<Document> {
    let (name, secret) = check(ctx.input.design(), ctx.gateway)?;
    let job = JobSpec {
        backoff_limit: Some(0),
        active_deadline_seconds: Some(1800),
        template: PodTemplateSpec { metadata: None, spec: Some(pod(ctx, secret)) },
        ..Default::default()
    };
    let spec = CronJobSpec {
        schedule: "@hourly".into(),
        concurrency_policy: Some("Forbid".into()),
        successful_jobs_history_limit: Some(1),
        failed_jobs_history_limit: Some(0),
        job_template: JobTemplateSpec { metadata: None, spec: Some(job) },
        ..Default::default()
    };

    let object = CronJob { spec, ..Default::default() };
    let document =
        ctx.input.maker.namespaced((&ctx.gateway.at, "certificate"), GATEWAYS, &name, object);
    Some(document.because("", "An alert starts if this check fails. It does not mount the key."))
}

fn pod(ctx: &GatewayRoutes, secret: &str) -> PodSpec {
    let file = KeyToPath { key: "tls.crt".into(), path: "tls.crt".into(), ..Default::default() };
    let source = SecretVolumeSource {
        secret_name: Some(secret.into()),
        items: Some(vec![file]),
        optional: Some(true),
        ..Default::default()
    };
    let security = PodSecurityContext {
        run_as_non_root: Some(true),
        run_as_user: Some(65_534),
        seccomp_profile: Some(SeccompProfile {
            type_: "RuntimeDefault".into(),
            localhost_profile: None,
        }),
        ..Default::default()
    };

    PodSpec {
        containers: vec![container()],
        volumes: Some(vec![Volume {
            name: "tls".into(),
            secret: Some(source),
            ..Default::default()
        }]),
        restart_policy: Some("Never".into()),
        automount_service_account_token: Some(false),
        security_context: Some(security),
        node_selector: ctx.gateway.pool.map(|id| ctx.input.selector(&ctx.input.design().pools[id])),
        tolerations: non_empty(ctx.tolerations()),
        ..Default::default()
    }
}

fn container() -> Container {
    let seconds = (WARNING_DAYS * 86_400).to_string();
    Container {
        name: "check".into(),
        image: Some(versions::OPENSSL.into()),
        command: Some(strings([
            "openssl",
            "x509",
            "-in",
            "/tls/tls.crt",
            "-noout",
            "-enddate",
            "-checkend",
            &seconds,
        ])),
        volume_mounts: Some(vec![mount("tls", "/tls")]),
        resources: Some(ResourceRequirements {
            requests: Some(amounts([("cpu", "10m"), ("memory", "16Mi")])),
            limits: Some(amounts([("memory", "64Mi")])),
            claims: None,
        }),
        security_context: Some(SecurityContext {
            allow_privilege_escalation: Some(false),
            capabilities: Some(Capabilities { drop: Some(strings(["ALL"])), add: None }),
            ..Default::default()
        }),
        ..Default::default()
    }
}
