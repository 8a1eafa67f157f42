# The objects of workloads.yaml as manifests, and others as typed resources.
terraform {
  required_providers {
    kubernetes = { source = "registry.terraform.io/hashicorp/kubernetes" }
  }
}

provider "kubernetes" { config_path = "kubeconfig" }

variable "image" {}
variable "release" {}

locals {
  text    = replace(replace(file("workloads.yaml"), "$IMAGE", var.image), "$RELEASE", var.release)
  objects = { for object in [for part in split("\n---\n", local.text) : yamldecode(part)] : object.kind => object }
}

resource "kubernetes_manifest" "built_in" {
  for_each = toset([for kind in keys(local.objects) : kind if kind != "Thing"])
  manifest = local.objects[each.key]
}

resource "kubernetes_manifest" "custom" {
  manifest   = local.objects.Thing
  depends_on = [kubernetes_manifest.built_in]
}

resource "kubernetes_namespace_v1" "typed" {
  metadata { name = "typed" }
}

locals { namespace = kubernetes_namespace_v1.typed.id }

resource "kubernetes_config_map_v1" "typed" {
  metadata {
    name      = "settings"
    namespace = local.namespace
  }
  data = { release = var.release }
}

resource "kubernetes_secret_v1" "typed" {
  metadata {
    name      = "password"
    namespace = local.namespace
  }
  data = { password = var.release }
}

resource "kubernetes_service_account_v1" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  automount_service_account_token = false
}

resource "kubernetes_role_binding_v1" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  role_ref {
    api_group = "rbac.authorization.k8s.io"
    kind      = "ClusterRole"
    name      = "view"
  }
  subject {
    kind      = "ServiceAccount"
    name      = "web"
    namespace = local.namespace
  }
}

resource "kubernetes_service_v1" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  spec {
    type     = "NodePort"
    selector = { app = "web" }
    port { port = 80 }
  }
}

resource "kubernetes_ingress_v1" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  spec {
    default_backend {
      service {
        name = "web"
        port { number = 80 }
      }
    }
  }
}

resource "kubernetes_persistent_volume_claim_v1" "typed" {
  metadata {
    name      = "files"
    namespace = local.namespace
  }
  wait_until_bound = false
  spec {
    access_modes = ["ReadWriteOnce"]
    resources { requests = { storage = "1Gi" } }
  }
}

resource "kubernetes_deployment_v1" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  spec {
    replicas = 2
    selector { match_labels = { app = "web" } }
    template {
      metadata { labels = { app = "web" } }
      spec {
        termination_grace_period_seconds = 1
        volume {
          name = "password"
          secret { secret_name = kubernetes_secret_v1.typed.metadata[0].name }
        }
        container {
          name  = "main"
          image = var.image
          env {
            name  = "RELEASE"
            value = var.release
          }
          port { container_port = 8000 }
          resources { requests = { cpu = "0.01", memory = "16Mi" } }
          volume_mount {
            name       = "password"
            mount_path = "/password"
          }
        }
      }
    }
  }
}

resource "kubernetes_stateful_set_v1" "typed" {
  metadata {
    name      = "store"
    namespace = local.namespace
  }
  wait_for_rollout = false # The control has no storage.
  spec {
    service_name = "web"
    selector { match_labels = { app = "store" } }
    template {
      metadata { labels = { app = "store" } }
      spec {
        termination_grace_period_seconds = 1
        container {
          name  = "main"
          image = var.image
          env {
            name  = "RELEASE"
            value = var.release
          }
          volume_mount {
            name       = "data"
            mount_path = "/data"
          }
        }
      }
    }
    volume_claim_template {
      metadata { name = "data" }
      spec {
        access_modes = ["ReadWriteOnce"]
        resources { requests = { storage = "1Gi" } }
      }
    }
  }
}

resource "kubernetes_daemon_set_v1" "typed" {
  metadata {
    name      = "agent"
    namespace = local.namespace
  }
  spec {
    selector { match_labels = { app = "agent" } }
    template {
      metadata { labels = { app = "agent" } }
      spec {
        termination_grace_period_seconds = 1
        container {
          name  = "main"
          image = var.image
        }
      }
    }
  }
}

resource "kubernetes_job_v1" "typed" {
  metadata {
    name      = "once"
    namespace = local.namespace
  }
  spec {
    template {
      metadata { labels = { app = "once" } }
      spec {
        termination_grace_period_seconds = 1
        container {
          name  = "main"
          image = var.image
          command = ["/busybox", "true"]
        }
      }
    }
  }
}

resource "kubernetes_cron_job_v1" "typed" {
  metadata {
    name      = "report"
    namespace = local.namespace
  }
  spec {
    schedule = "0 0 29 2 *"
    job_template {
      metadata {}
      spec {
        template {
          metadata { labels = { app = "report" } }
          spec {
            termination_grace_period_seconds = 1
            container {
              name  = "main"
              image = var.image
              env {
                name  = "RELEASE"
                value = var.release
              }
            }
          }
        }
      }
    }
  }
}

resource "kubernetes_horizontal_pod_autoscaler_v2" "typed" {
  metadata {
    name      = "web"
    namespace = local.namespace
  }
  spec {
    min_replicas = 2
    max_replicas = 2
    scale_target_ref {
      api_version = "apps/v1"
      kind        = "Deployment"
      name        = "web"
    }
  }
}
