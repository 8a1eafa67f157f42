# What Debian's python3-kubernetes does with the API at sys.argv[1]. Ends with 0 when all of it held.
import json
import sys
from kubernetes import client, dynamic, watch
from kubernetes.client import api_client

configuration = client.Configuration(host=sys.argv[1].rstrip("/"))
api = api_client.ApiClient(configuration=configuration)
core, apps = client.CoreV1Api(api), client.AppsV1Api(api)

# Typed objects, there and back.
core.create_namespaced_config_map("default", client.V1ConfigMap(metadata=client.V1ObjectMeta(name="typed"), data={"a": "1"}))
core.patch_namespaced_config_map("typed", "default", {"data": {"b": "2"}})
assert core.read_namespaced_config_map("typed", "default").data == {"a": "1", "b": "2"}
container = client.V1Container(name="c", image="nginx:1", ports=[client.V1ContainerPort(container_port=80)])
template = client.V1PodTemplateSpec(metadata=client.V1ObjectMeta(labels={"app": "web"}), spec=client.V1PodSpec(containers=[container]))
spec = client.V1DeploymentSpec(replicas=2, selector=client.V1LabelSelector(match_labels={"app": "web"}), template=template)
apps.create_namespaced_deployment("default", client.V1Deployment(metadata=client.V1ObjectMeta(name="web"), spec=spec))
apps.patch_namespaced_deployment_scale("web", "default", {"spec": {"replicas": 3}})
assert apps.read_namespaced_deployment("web", "default").spec.replicas == 3
assert len(core.list_namespaced_pod("default", label_selector="app=web").items) == 3

# A watch from the version of a list.
listed = core.list_namespaced_config_map("default")
core.create_namespaced_config_map("default", client.V1ConfigMap(metadata=client.V1ObjectMeta(name="later")))
for event in watch.Watch().stream(core.list_namespaced_config_map, "default", resource_version=listed.metadata.resource_version, timeout_seconds=20):
    assert (event["type"], event["object"].metadata.name) == ("ADDED", "later")
    break
else:
    raise AssertionError("the watch ended without an event")

# The dynamic client finds kinds by discovery, also those that users define.
names = {"kind": "Shop", "plural": "shops", "singular": "shop"}
schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
version = {"name": "v1", "served": True, "storage": True, "schema": schema}
client.ApiextensionsV1Api(api).create_custom_resource_definition({
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "shops.shops.example"},
    "spec": {"group": "shops.example", "scope": "Namespaced", "names": names, "versions": [version]}})
shops = dynamic.DynamicClient(api).resources.get(api_version="shops.example/v1", kind="Shop")
shops.create(body={"apiVersion": "shops.example/v1", "kind": "Shop", "metadata": {"name": "a"}, "town": "Rome"}, namespace="default")
shops.patch(body={"town": "Oslo"}, name="a", namespace="default", content_type="application/merge-patch+json")
assert shops.get(name="a", namespace="default").town == "Oslo"
shops.delete(name="a", namespace="default")
assert shops.get(namespace="default").items == []

# A patch of each kind, and what a watch of the dynamic client tells of them.
maps = dynamic.DynamicClient(api).resources.get(api_version="v1", kind="ConfigMap")
deployments = dynamic.DynamicClient(api).resources.get(api_version="apps/v1", kind="Deployment")
patched = {"name": "typed", "namespace": "default"}
since = maps.get(namespace="default").metadata.resourceVersion
maps.patch(body=[{"op": "replace", "path": "/data/a", "value": "json"}], content_type="application/json-patch+json", **patched)
maps.patch(body={"data": {"a": "merge", "b": None}}, content_type="application/merge-patch+json", **patched)
applied = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "typed"}, "data": {"c": "apply"}}
maps.server_side_apply(body=json.dumps(applied).encode(), field_manager="tests", **patched)
assert dict(maps.get(**patched).data) == {"a": "merge", "c": "apply"}
sidecar = {"spec": {"template": {"spec": {"containers": [{"name": "side", "image": "busybox:1"}]}}}}
web = deployments.patch(body=sidecar, name="web", namespace="default", content_type="application/strategic-merge-patch+json")
assert sorted(one.name for one in web.spec.template.spec.containers) == ["c", "side"]
told = {}
for event in maps.watch(namespace="default", resource_version=since, timeout=20):
    told = dict(event["object"].data)
    if told.get("c") == "apply":
        break
assert told == {"a": "merge", "c": "apply"}, told
