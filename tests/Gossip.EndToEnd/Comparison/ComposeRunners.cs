using Docker.DotNet;
using Docker.DotNet.Models;
using Gossip.EndToEnd.Machines;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Comparison;

/// <summary>Runs Compose projects on the one machine of a link. A project's directory has its name.</summary>
abstract class ComposeRunner(Link link, string folder)
{
    public Link Link => link;

    public string DirectoryOf(ComposeProject project) => Path.Combine(folder, "projects", project.Name);

    public abstract Task LoadAsync(string archive, string name);

    public abstract Task UpAsync(ComposeProject project);

    /// <summary>Returns when no container of the project runs.</summary>
    public abstract Task DownAsync(ComposeProject project);

    /// <exception cref="CommandFailed">The script failed, or the service does not run.</exception>
    public abstract Task<string> ExecAsync(ComposeProject project, string service, string script);
}

sealed class DockerComposeRunner(Link link, DockerEngine engine) : ComposeRunner(link, engine.Folder)
{
    static readonly string Program =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_COMPOSE_TOOLS") ?? "/opt/gossip-tools/compose", "bin", "docker-compose");

    public static string? Obstacle => Link.Obstacle ?? DockerEngine.Obstacle
        ?? (File.Exists(Program) ? null : $"{Program} is not installed: run scripts/install-test-tools");

    public override Task LoadAsync(string archive, string name) =>
        Command.OkAsync("curl", "-sSf", "--unix-socket", engine.Socket, "-X", "POST", "-T", archive, "http://engine/images/load");

    public override Task UpAsync(ComposeProject project) => ComposeAsync(project, "up", "--detach", "--remove-orphans");

    public override Task DownAsync(ComposeProject project) => ComposeAsync(project, "down");

    /// <summary>Through the engine's API, which costs much less than starting docker-compose.</summary>
    public override async Task<string> ExecAsync(ComposeProject project, string service, string script)
    {
        try
        {
            var exec = await engine.Client.Exec.CreateContainerExecAsync(
                $"{project.Name}-{service}-1", new() { AttachStdout = true, AttachStderr = true, Cmd = ["sh", "-ec", script] });
            using var stream = await engine.Client.Exec.StartContainerExecAsync(exec.ID, new());
            var (output, error) = await stream.ReadOutputToEndAsync(CancellationToken.None);
            ContainerExecInspectResponse state = new();
            await LocalCluster.UntilAsync(
                "the script has ended", async () => !(state = await engine.Client.Exec.InspectContainerExecAsync(exec.ID)).Running);
            return state.ExitCode == 0 ? output : throw new CommandFailed($"in {service}, {script} failed: {error}{output}");
        }
        catch (DockerApiException notRunning)
        {
            throw new CommandFailed(notRunning.Message);
        }
    }

    /// <summary>The user's own settings, such as proxies, must not reach the containers.</summary>
    Task<string> ComposeAsync(ComposeProject project, params string[] words) => Link.Machines[0].RunAsync(
    [
        "env", $"DOCKER_HOST={engine.Endpoint}", $"DOCKER_CONFIG={engine.Folder}/client", Program,
        "--project-directory", DirectoryOf(project), .. words,
    ]);
}

sealed class GossipComposeRunner(MachineCluster cluster) : ComposeRunner(cluster.Link, cluster.Folder)
{
    public override Task LoadAsync(string archive, string name) => GossipAsync("image", "push", archive, name);

    public override Task UpAsync(ComposeProject project) =>
        GossipAsync(["apply", "-f", DirectoryOf(project), .. project.Unhealthy ? [] : (string[])["--wait", "--timeout", "2m"]]);

    public override async Task DownAsync(ComposeProject project)
    {
        await GossipAsync("delete", "-f", DirectoryOf(project));
        await ComposeRun.UntilAsync("the pods are gone", async () =>
            (await cluster.GetAsync(0, $"api/v1/namespaces/{project.Name}/pods"))["items"]!.AsArray().Count == 0);
    }

    public override Task<string> ExecAsync(ComposeProject project, string service, string script) =>
        cluster.KubectlAsync(0, "-n", project.Name, "exec", $"svc/{service}", "-c", service, "--", "sh", "-ec", script);

    Task<string> GossipAsync(params string[] words) =>
        Link.Machines[0].RunAsync(["env", $"KUBECONFIG={cluster.Folder}/kubeconfig", GossipProgram.Executable, .. words]);
}
