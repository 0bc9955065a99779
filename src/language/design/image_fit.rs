//! Whether an image can use the GPUs of a pool. The rules and the bundle's own pods both ask here.

use super::{Design, Gpu, Pool};
use crate::support::versions::cuda::{Contents, Mismatch};

impl Design {
    /// A GPU of the pool for which the image has no code.
    pub(crate) fn unsupported_gpu(
        &self,
        pool: &Pool,
        image: &Contents,
    ) -> Option<(&Gpu, Mismatch)> {
        self.gpu_models(pool)
            .into_iter()
            .find_map(|gpu| Some((gpu, image.mismatch(gpu.generation()?)?)))
    }

    /// The driver that the image needs, if the pool has an older one.
    pub(crate) fn missing_driver(&self, pool: &Pool, image: &Contents) -> Option<&'static str> {
        // Forward compatibility excludes GeForce cards, as peer access does.
        let may_work =
            image.is_monthly && self.gpu_models(pool).into_iter().all(Gpu::has_peer_access);
        if may_work {
            return None;
        }

        image.newer_driver(&self.driver_version(pool, pool.gpu.as_ref()?))
    }

    /// Whether an image is expected to run in the pool. A card without a `product_label` can be a
    /// GeForce card, so its driver must be new enough without forward compatibility.
    pub(crate) fn runs_image(&self, pool: &Pool, image: &str) -> bool {
        let image = Contents::of(image);
        let has_unknown_card = self.gpu_models(pool).iter().any(|gpu| gpu.product_label.is_empty());
        let driver = pool.gpu.as_ref().map(|gpu| self.driver_version(pool, gpu));
        let is_newer = driver.is_some_and(|driver| image.newer_driver(&driver).is_some());

        self.unsupported_gpu(pool, &image).is_none()
            && self.missing_driver(pool, &image).is_none()
            && !(has_unknown_card && is_newer)
    }
}
