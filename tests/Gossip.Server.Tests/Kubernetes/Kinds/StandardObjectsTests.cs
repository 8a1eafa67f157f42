using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Kinds;

/// <summary>What every Kubernetes cluster has, and charts take for granted.</summary>
[Collection(nameof(TwoNodes))]
public sealed class StandardObjectsTests(TwoNodes nodes)
{
    [Fact]
    public async Task Nodes_have_the_platform_labels()
    {
        var node = await nodes.OkAsync("GET", "/api/v1/nodes/n2");

        Assert.Matches("^(linux|windows|darwin)$", node["metadata", "labels", "kubernetes.io/os"]);
        Assert.Matches("^(amd64|arm64)$", node["metadata", "labels", "kubernetes.io/arch"]);
        Assert.Equal(node["metadata", "labels", "kubernetes.io/os"], node["metadata", "labels", "beta.kubernetes.io/os"]);
        Assert.Equal(node["metadata", "labels", "kubernetes.io/arch"], node["status", "nodeInfo", "architecture"]);
    }

    [Theory, InlineData("default"), InlineData("kube-system"), InlineData("kube-public"), InlineData("kube-node-lease")]
    public async Task An_initial_namespace_is_usable_and_permanent(string name)
    {
        var path = $"/api/v1/namespaces/{name}";

        Assert.Single((await nodes.OkAsync("GET", $"/api/v1/namespaces?labelSelector=kubernetes.io/metadata.name%3D{name}"))
            .Body["items"]!.AsArray());
        await nodes.OkAsync("GET", $"{path}/serviceaccounts/default");
        await nodes.OkAsync("POST", $"{path}/configmaps", """{"metadata":{"name":"usable"}}""");
        Assert.Equal("b", (await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"a":"b"}}}"""))["metadata", "labels", "a"]);
        Assert.Equal(HttpStatusCode.Forbidden, (await nodes.SendAsync("DELETE", path)).Code);
    }

    [Fact]
    public async Task Each_namespace_has_the_root_certificate_and_a_label_does_not_store_it()
    {
        var (space, _) = await nodes.NamespaceAsync();
        var path = $"{space}/configmaps/kube-root-ca.crt";

        Assert.Single((await nodes.OkAsync("GET", $"{space}/configmaps")).Body["items"]!.AsArray());
        var labelled = await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"a":"b"}}}""");

        using var shown = X509Certificate2.CreateFromPem(labelled["data", "ca.crt"]);
        Assert.Equal(new Authorities(nodes.Cluster[0].Keyring).Primary.Certificate.GetPublicKey(), shown.GetPublicKey());
        var objects = (await nodes.Cluster[0].LookAsync()).Objects.Where(held => held.Name.Namespace == labelled["metadata", "namespace"]);
        Assert.Null(objects.Single(held => held.Name.Name == "kube-root-ca.crt")["data.ca.crt"]);
    }

    [Fact]
    public async Task A_local_claim_has_its_templates_metadata_and_a_volume()
    {
        var space = await nodes.NamespaceAsync();
        Assert.Equal("", (await nodes.StartSetAsync(space)).Warnings);
        var path = $"{space.Core}/persistentvolumeclaims/data-db-0";

        var claim = await nodes.OkAsync("GET", path);
        var volume = await nodes.OkAsync("GET", $"/api/v1/persistentvolumes/{claim["spec", "volumeName"]}");

        Assert.Equal("""{"app":"db","backup":"nightly"}""", claim.Body.Below("metadata", "labels")!.ToJsonString());
        Assert.Equal(("kept", "local"), (claim["metadata", "annotations", "note"], claim["spec", "storageClassName"]));
        Assert.Equal((claim["metadata", "uid"], "1Mi"), (volume["spec", "claimRef", "uid"], volume["spec", "capacity", "storage"]));
        Assert.Contains((await nodes.OkAsync("GET", $"{space.Core}/pods/db-0"))["spec", "nodeName"], volume["spec", "nodeAffinity"]);
        Assert.Contains(volume["metadata", "name"], (await nodes.OkAsync("GET", "/api/v1/persistentvolumes"))["items"]);
        await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"a":"b"}}}""");
        var stored = (await nodes.Cluster[0].LookAsync()).Objects.Single(held => held.ShownUid == claim["metadata", "uid"]);
        Assert.True(stored["spec.volumeName"] is null && stored["spec.storageClassName"] is null);
    }

    [Theory]
    [InlineData("gp3", "does not exist")]
    [InlineData("foreign", "the provisioner example.com/disks is not supported")]
    public async Task A_claim_of_an_unusable_class_waits_until_a_class_stands_for_it(string name, string cause)
    {
        const string Classes = "/apis/storage.k8s.io/v1/storageclasses";
        var space = await nodes.NamespaceAsync();
        var claim = $"{space.Core}/persistentvolumeclaims/data-db-0";
        if (name == "foreign")
            await nodes.OkAsync("POST", Classes, """{"metadata":{"name":"foreign"},"provisioner":"example.com/disks"}""");
        var starting = nodes.StartSetAsync(space, claim: $""" "storageClassName":"{name}", """);

        await nodes.UntilAsync(claim, shown => shown["status", "conditions"].Contains(cause));
        Assert.Equal("Pending", (await nodes.OkAsync("GET", claim))["status", "phase"]);
        await nodes.SendAsync("DELETE", $"{Classes}/{name}");
        await nodes.OkAsync(
            "POST", Classes, $$"""{"metadata":{"name":"{{name}}"},"provisioner":"gossip.dev/local","allowVolumeExpansion":false}""");

        Assert.Contains(cause, (await starting).Warnings);
        var grown = await nodes.SendAsync("PATCH", claim, """{"spec":{"resources":{"requests":{"storage":"2Mi"}}}}""");
        Assert.Contains("allowVolumeExpansion", grown["message"]);
        Assert.Contains("does not exist", (await nodes.SendAsync("PATCH", claim, """{"spec":{"storageClassName":"typo"}}"""))["message"]);
    }

    [Theory]
    [InlineData(""" "accessModes":["ReadWriteMany"], """, "provides ReadWriteMany")]
    public async Task A_substitute_for_the_storage_that_was_asked_for_is_reported(string asked, string cause)
    {
        var space = await nodes.NamespaceAsync();

        var alone = await nodes.OkAsync("POST", $"{space.Core}/persistentvolumeclaims",
            $$$$$"""{"metadata":{"name":"alone"},"spec":{ {{{{{asked}}}}} "resources":{"requests":{"storage":"1Mi"}}}}""");
        var set = await nodes.StartSetAsync(space, claim: asked);

        Assert.Contains(cause, alone.Warnings);
        Assert.Contains(cause, set.Warnings);
        Assert.Contains(cause, (await nodes.OkAsync("GET", $"{space.Core}/persistentvolumeclaims/data-db-0"))["status", "conditions"]);
        Assert.Contains(cause, (await nodes.OkAsync("GET", $"{space.Core}/events?fieldSelector=reason%3DLocalVolume"))["items"]);
    }

    [Fact]
    public async Task A_claim_without_a_class_waits_for_a_volume_of_the_default_class()
    {
        const string Classes = "/apis/storage.k8s.io/v1/storageclasses";
        var (space, _) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", Classes, """
            {"metadata":{"name":"disks","annotations":{"storageclass.kubernetes.io/is-default-class":"true"}},
            "provisioner":"kubernetes.io/no-provisioner"}
            """);
        var claim = await nodes.OkAsync(
            "POST", $"{space}/persistentvolumeclaims",
            """{"metadata":{"name":"plain"},"spec":{"resources":{"requests":{"storage":"1Mi"}}}}""");
        Assert.Equal("disks", claim["spec", "storageClassName"]);

        await nodes.OkAsync("POST", "/api/v1/persistentvolumes", """
            {"metadata":{"name":"disk"},"spec":{"storageClassName":"disks","capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],
            "hostPath":{"path":"/disk"}}}
            """);

        await nodes.UntilAsync($"{space}/persistentvolumeclaims/plain", shown => shown["spec", "volumeName"] == "disk");
        await nodes.OkAsync("DELETE", $"{Classes}/disks");
        await nodes.UntilAsync($"{Classes}?resourceVersion=0", list => !list["items"].Contains("no-provisioner"), node: 1);
    }
}
