using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>The <c>config.json</c> of a container that runs an image: an isolated container's, with the image's settings.</summary>
static class ImageBundle
{
    const string StopSignal = "org.opencontainers.image.stopSignal", ImageId = "dev.gossip.imageId";

    // Images link their log files to /dev/stdout, and open them after they have dropped to another user. The pipes behind that belong to
    // the first user. runc runs this outside the container, before its program, with the container's state as input.
    const string OpenOutputToAll = """
        read -r state
        pid=${state#*\"pid\":} pid=${pid%%[!0-9]*}
        chmod a+rw "/proc/$pid/fd/1" "/proc/$pid/fd/2" || :
        """;

    /// <param name="root">Where the image is mounted.</param>
    /// <inheritdoc cref="ImageMounts" path="/param"/>
    public static JsonObject Build(
        ProcessPod pod, ContainerSpec spec, ContainerStart start, UnpackedImage image, Cgroup group, string root, string scratch,
        string staging)
    {
        var template = pod.Launch.Template;
        using var files = OpenFile.At(root);
        var user = ImageUser.Resolve(
            ContainerAnnotations.User(template.Annotations, spec.Name) ?? image.Settings.User, spec.Security, files,
            ContainerAnnotations.Groups(template.Annotations, spec.Name));
        var hostname = template.HostNetwork ? System.Net.Dns.GetHostName() : PodHostname.Of(pod.Launch);
        var command = ImageCommand.Of(spec, start, image.Settings, hostname, user.Home);
        spec = InlineFiles.InDirectory(spec, command.Directory);
        var mounts = new ImageMounts(pod, spec, files, scratch, staging).Make(image.Settings.Volumes, hostname);
        var namespaces = IsolatedContainer.Entered(pod, spec).Where(shared => !(template.HostNetwork && shared.Type == "uts"));
        var security = spec.Security with { RunAsUser = user.User, RunAsGroup = user.Group, Groups = user.Groups };
        var config = ContainerConfig.Build(
            spec with { Security = security }, template.FsGroup is { } owner && !user.Groups.Contains(owner) ? owner : null,
            command.Arguments, command.Variables, (root, mounts), namespaces, group.Path, isImage: true);

        var process = config["process"]!;
        process["cwd"] = command.Directory;
        process["terminal"] = spec.Terminal;
        if (ProcessLimits.Of(template, spec.Name) is [_, ..] limits) process["rlimits"] = new JsonArray([.. limits.Select(Rlimit)]);
        // execve takes them from a user other than root. But under no_new_privs, a file's capabilities apply only if they were held before.
        process["capabilities"]!["permitted"] = process["capabilities"]!["bounding"]!.DeepClone();
        if (security.Privileged) config["linux"]!["devices"] = MachineDevices.List();
        foreach (var device in HostDevices.Of(template, spec)) MachineDevices.Add(device, config["linux"]!);
        config["annotations"] = new JsonObject
        {
            [StopSignal] = spec.StopSignal.Length > 0 ? spec.StopSignal : image.Settings.StopSignal,
            [ImageId] = Short(image.Id),
        };
        return config;
    }

    /// <summary>Lets every user of the container open the output pipes that runc makes.</summary>
    public static void ShareOutput(JsonObject config) =>
        config["hooks"] = new JsonObject { ["createRuntime"] = new JsonArray(Hook(OpenOutputToAll)) };

    /// <summary>What a later run of the node needs to know. A damaged file must not keep it from adopting the pod.</summary>
    public static (string ImageId, string StopSignal, string Directory) Read(ContainerFolder folder)
    {
        try
        {
            var config = ContainerConfig.Read(folder);
            var annotations = config["annotations"];
            return (Text(annotations?[ImageId]), Text(annotations?[StopSignal]), Text(config["process"]?["cwd"]));
        }
        catch (Exception damaged) when (damaged is IOException or System.Text.Json.JsonException)
        {
            return ("", "", "");
        }

        static string Text(JsonNode? value) => (string?)value ?? "";
    }

    /// <summary>Whether the container's last attempt is known to have had another image than this.</summary>
    public static bool RanOtherImage(ContainerFolder folder, UnpackedImage image) =>
        Read(folder).ImageId is { Length: > 0 } last && last != Short(image.Id);

    static JsonObject Rlimit(Ulimit limit) => new()
    {
        ["type"] = $"RLIMIT_{limit.Name.ToUpperInvariant()}",
        ["soft"] = (ulong)limit.Soft,
        ["hard"] = (ulong)limit.Hard,
    };

    static JsonObject Hook(string script) => new()
    {
        ["path"] = ContainerShell.ShellPath,
        ["args"] = ContainerConfig.Texts(["sh", "-c", script]),
        ["env"] = ContainerConfig.Texts([$"PATH={InstalledPrograms.SearchPath}"]),
    };

    /// <summary>The algorithm and twelve digits of the digest: a pod's status has room for 32 bytes.</summary>
    static string Short(string id)
    {
        var digest = id[(id.LastIndexOf('@') + 1)..];
        return digest[..Math.Min(digest.Length, digest.IndexOf(':') + 1 + 12)];
    }
}
