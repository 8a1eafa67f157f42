using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>Real tools against a node's registry, with TLS on an address that is not loopback.</summary>
[SystemTest]
public sealed class RegistryClientsTests
{
    const string Registry = "10.0.2.1:6443";

    const string Project = """
        mkdir shop; cd shop; echo one >file
        printf 'FROM scratch AS final\nARG TEXT\nLABEL text=$TEXT\nCOPY file /\nFROM scratch\nCOPY absent /\n' >Dockerfile
        cat >compose.yaml <<'END'
        services:
          web:
            scale: 0
            build: {context: ., target: final, args: {TEXT: '`id`; $$(id)'}}
        END
        """;

    /// <summary>Podman's own storage is in the machine's /var/lib and /run.</summary>
    const string Podman = """
        export GOSSIP_BUILDER=podman STORAGE_DRIVER=vfs BUILDAH_ISOLATION=chroot CONTAINERS_CONF=/run/containers.conf
        printf '[engine]\ncgroup_manager="cgroupfs"\nevents_logger="none"\nlock_type="file"\n' >$CONTAINERS_CONF

        """;

    public RegistryClientsTests() =>
        Assert.SkipWhen((BaseImages.Obstacle ?? DockerEngine.Obstacle) is not null, BaseImages.Obstacle ?? DockerEngine.Obstacle ?? "");

    [Fact]
    public async Task Docker_builds_a_Compose_project_and_pushes_and_so_does_skopeo()
    {
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);
        await using var engine = new DockerEngine(machine.Enter);
        var docker = $"export DOCKER_HOST={engine.Endpoint} DOCKER_CONFIG=/run/docker-config DOCKER_BUILDKIT=0\n";
        await Task.WhenAll(engine.StartAsync(), InitAsync(machine));

        await BuildsAsync(machine, docker);

        var push = $"{docker}docker tag gossip.internal/shop/web:build {Registry}/web:1; docker push {Registry}/web:1";
        Assert.NotEqual(0, (await machine.RunAsync(push)).ExitCode);
        await machine.OkAsync($"""
            {docker}gossip image login
            {push}
            docker rmi {Registry}/web:1; docker pull {Registry}/web:1
            skopeo copy docker://{Registry}/shop/web:build oci:layout:1; skopeo copy oci:layout:1 docker://{Registry}/copy:1
            kubectl create rolebinding pusher --clusterrole=edit --serviceaccount=shop:default -n shop
            kubectl create token default -n shop | docker login {Registry} -u robot --password-stdin
            docker tag {Registry}/web:1 {Registry}/shop/robot:1; docker push {Registry}/shop/robot:1
            """);
        Assert.Contains("cannot ", (await machine.RunAsync(push)).Error, StringComparison.Ordinal);
        const string CanI = "kubectl auth can-i create images.gossip.dev --as system:serviceaccount:shop:default";
        Assert.StartsWith("yes\nno", (await machine.RunAsync($"{CanI} -n shop; {CanI} -n default")).Output, StringComparison.Ordinal);
        Assert.Equal(
            """{"repositories":["copy","shop/robot","shop/web","web"]}""",
            await machine.OkAsync(
                $"curl --cacert /etc/docker/certs.d/{Registry}/ca.crt -u me:$(gossip image login --print) https://{Registry}/v2/_catalog"));
    }

    [Fact]
    public async Task Podman_builds_a_Compose_project_and_pushes()
    {
        Assert.SkipWhen(PodmanEngine.Obstacle is not null, PodmanEngine.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);
        await InitAsync(machine);

        await BuildsAsync(machine, Podman);

        await machine.OkAsync($"""
            {Podman}gossip image login
            podman tag gossip.internal/shop/web:build web; podman push web {Registry}/web:1
            gossip image push web
            podman save --format oci-archive -o web.tar web; gossip image push web.tar web:oci
            """);
        Assert.Contains("""["1","latest","oci"]""", await machine.OkAsync($"skopeo list-tags docker://{Registry}/web | tr -d ' \n'"));
    }

    static Task InitAsync(FreshMachine machine) => machine.OkAsync($"gossip init --profile local --data /var/lib/{machine.Network.Name}");

    /// <summary>An unchanged build changes nothing, and a changed one changes the pod template.</summary>
    static async Task BuildsAsync(FreshMachine machine, string environment)
    {
        const string Apply = "gossip apply -f compose.yaml >&2; kubectl -n shop get deployment web -o jsonpath='{..image} '";
        var images = (await machine.OkAsync($"{environment}{Project}\n{Apply}; {Apply}; echo two >file; {Apply}")).Split(' ');
        Assert.StartsWith("gossip.internal/shop/web:build@sha256:", images[0], StringComparison.Ordinal);
        Assert.Equal((true, false), (images[0] == images[1], images[1] == images[2]));
        var label = await machine.OkAsync(
            environment + "${GOSSIP_BUILDER:-docker} image inspect --format '{{.Config.Labels.text}}' gossip.internal/shop/web:build");
        Assert.Equal("`id`; $(id)\n", label);
    }
}
