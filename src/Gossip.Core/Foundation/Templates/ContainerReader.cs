using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>One container of a pod template, as <see cref="PodTemplateReader"/> reads it.</summary>
sealed class ContainerReader(TemplateFaults faults, JsonElement spec, string runtime, SecurityReader security)
{
    const int PortsMax = 256;
    const int MountsMax = 256;
    const int RestartRulesMax = 20, ExitCodesMax = 255;

    /// <summary>Those that end a program, or that programs take for it.</summary>
    static readonly string[] StopSignals =
        ["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL"];

    static readonly string[] Devices = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty", "/dev/ptmx"];

    readonly bool onHost = JsonTexts.IsTrue(spec, "hostNetwork");
    readonly ResourceReader resources = new(faults);
    readonly EnvironmentReader environment = new(faults, spec);

    public ContainerSpec Read(JsonElement item, string path, bool isInit)
    {
        var role = ReadRole(item, isInit);
        var ports = ReadPorts(item, path);
        var (requests, limits, zero) = resources.Read(item, path);
        var probes = new ProbeReader(faults, ports);
        if (role == ContainerRole.Init)
            foreach (var name in (ReadOnlySpan<string>)["startupProbe", "livenessProbe", "readinessProbe", "lifecycle"])
                faults.RefuseIf(
                    JsonTexts.Member(item, name, JsonValueKind.Object) is not null, $"{path}.{name}",
                    "is only allowed for init containers with restartPolicy: Always");
        faults.RefuseIf(
            JsonTexts.Member(item, "volumeDevices", JsonValueKind.Array) is { } devices && devices.GetArrayLength() > 0,
            $"{path}.volumeDevices", "are not supported");
        return new ContainerSpec(
            faults.Name(item, "name", path, Wire.Limits.Label),
            JsonTexts.Text(item, "image") ?? "",
            JsonTexts.Texts(item, "command"),
            JsonTexts.Texts(item, "args"),
            environment.Read(item, path),
            JsonTexts.Text(item, "workingDir") ?? "",
            ports,
            requests,
            limits)
        {
            Role = role,
            ZeroAmounts = zero,
            RestartPolicy = ReadRestartPolicy(item, path),
            RestartRules = ReadRestartRules(item, path),
            StopSignal = ReadStopSignal(item, path),
            PullPolicy = ReadPullPolicy(item, path),
            EnvironmentFrom = environment.ReadSources(item, path),
            Mounts = ReadMounts(item, path),
            Security = security.Read(item, path),
            Startup = probes.Read(item, "startupProbe", path),
            Liveness = probes.Read(item, "livenessProbe", path),
            Readiness = probes.Read(item, "readinessProbe", path),
            PostStart = probes.ReadHook(item, "postStart", path),
            PreStop = probes.ReadHook(item, "preStop", path),
            MessagePath = ReadMessagePath(item, path),
            LogIsMessage = ReadMessagePolicy(item, path),
            Stdin = JsonTexts.IsTrue(item, "stdin"),
            StdinOnce = JsonTexts.IsTrue(item, "stdin") && JsonTexts.IsTrue(item, "stdinOnce"),
            Terminal = JsonTexts.IsTrue(item, "tty"),
        };
    }

    /// <summary>An init container that always starts again is a sidecar.</summary>
    static ContainerRole ReadRole(JsonElement item, bool isInit) =>
        !isInit ? ContainerRole.Main : JsonTexts.Text(item, "restartPolicy") == "Always" ? ContainerRole.Sidecar : ContainerRole.Init;

    PodRestartPolicy? ReadRestartPolicy(JsonElement item, string path)
    {
        var policy = JsonTexts.Text(item, "restartPolicy");
        if (string.IsNullOrEmpty(policy)) return null;
        if (Enum.GetNames<PodRestartPolicy>().Contains(policy, StringComparer.Ordinal)) return Enum.Parse<PodRestartPolicy>(policy);
        faults.Refuse($"{path}.restartPolicy", $"\"{policy}\" is neither Always, OnFailure nor Never");
        return null;
    }

    ImmutableArray<RestartRule> ReadRestartRules(JsonElement item, string path)
    {
        var read = ImmutableArray.CreateBuilder<RestartRule>();
        foreach (var (rule, field) in faults.Items(item, "restartPolicyRules", path, RestartRulesMax))
        {
            var codes = JsonTexts.Member(rule, "exitCodes", JsonValueKind.Object) ?? default;
            var (action, named) = (JsonTexts.Text(rule, "action"), JsonTexts.Text(codes, "operator"));
            faults.RefuseIf(action != "Restart", $"{field}.action", $"\"{action}\" is not Restart");
            faults.RefuseIf(named is not ("In" or "NotIn"), $"{field}.exitCodes.operator", $"\"{named}\" is neither In nor NotIn");
            var values = ImmutableArray.CreateBuilder<int>();
            foreach (var (value, at) in faults.Items(codes, "values", $"{field}.exitCodes", ExitCodesMax))
                if (value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var code)) values.Add(code);
                else faults.Refuse(at, "is not an exit code");
            read.Add(new RestartRule(values.DrainToImmutable(), named == "NotIn"));
        }
        return read.DrainToImmutable();
    }

    string ReadStopSignal(JsonElement item, string path)
    {
        var signal = JsonTexts.Text(JsonTexts.Member(item, "lifecycle", JsonValueKind.Object) ?? default, "stopSignal") ?? "";
        faults.RefuseIf(
            signal.Length > 0 && !StopSignals.Contains(signal), $"{path}.lifecycle.stopSignal",
            $"\"{signal}\" is not one of {string.Join(", ", StopSignals)}");
        return signal;
    }

    string ReadMessagePath(JsonElement item, string path)
    {
        if (JsonTexts.Text(item, "terminationMessagePath") is not { Length: > 0 } given) return ContainerSpec.DefaultMessagePath;
        var file = FromRoot(given);
        faults.RefuseIf(
            file == "/" || given.EndsWith('/') || given.Contains('\0'), $"{path}.terminationMessagePath",
            $"\"{given}\" is not the path of a file");
        // A file mounted over one of these would break the container.
        return Devices.Contains(file) ? ContainerSpec.DefaultMessagePath : file;
    }

    /// <summary>As in Kubernetes, a relative path starts at the root, and <c>..</c> never leaves it.</summary>
    static string FromRoot(string path)
    {
        List<string> parts = [];
        foreach (var part in path.Split('/'))
        {
            if (part is not ("" or "." or "..")) parts.Add(part);
            else if (part == ".." && parts.Count > 0) parts.RemoveAt(parts.Count - 1);
        }
        return "/" + string.Join('/', parts);
    }

    bool ReadMessagePolicy(JsonElement item, string path)
    {
        var policy = JsonTexts.Text(item, "terminationMessagePolicy");
        faults.RefuseIf(
            policy is not (null or "" or "File" or "FallbackToLogsOnError"), $"{path}.terminationMessagePolicy",
            $"\"{policy}\" is neither File nor FallbackToLogsOnError");
        return policy == "FallbackToLogsOnError";
    }

    /// <summary>A name that is no image's is not refused: the runtime tells <c>InvalidImageName</c>, as in Kubernetes.</summary>
    PullPolicy ReadPullPolicy(JsonElement item, string path)
    {
        var hasEngine = RuntimeNames.RunsImages(runtime);
        switch (JsonTexts.Text(item, "imagePullPolicy"))
        {
            case null or "":
                return hasEngine && ImageName.TryRead(JsonTexts.Text(item, "image") ?? "", out var image)
                    ? image.DefaultPolicy
                    : PullPolicy.IfNotPresent;
            case "Always": return PullPolicy.Always;
            case "IfNotPresent": return PullPolicy.IfNotPresent;
            case "Never": return PullPolicy.Never;
            case var other:
                faults.Refuse($"{path}.imagePullPolicy", $"\"{other}\" is neither Always, IfNotPresent nor Never");
                return PullPolicy.IfNotPresent;
        }
    }

    ImmutableArray<ContainerPort> ReadPorts(JsonElement container, string path)
    {
        var read = ImmutableArray.CreateBuilder<ContainerPort>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (item, field) in faults.Items(container, "ports", path, PortsMax))
        {
            var number = ReadPort(item, "containerPort", field);
            var onHostAt = ReadPort(item, "hostPort", field);
            var name = JsonTexts.Text(item, "name") ?? "";
            faults.RefuseIf(number == 0, $"{field}.containerPort", "is missing");
            faults.RefuseIf(
                onHost && onHostAt != 0 && onHostAt != number, $"{field}.hostPort",
                "must be the containerPort: the pod uses the host network");
            faults.Once(names, name, $"{field}.name");
            read.Add(new ContainerPort(name, number, onHostAt == 0 && onHost ? number : onHostAt, ReadProtocol(item, field))
            {
                HostIp = JsonTexts.Text(item, "hostIP") is { Length: > 0 } address and not "0.0.0.0" ? address : null,
            });
        }
        return read.DrainToImmutable();
    }

    ushort ReadPort(JsonElement of, string name, string path)
    {
        if (JsonTexts.Member(of, name, JsonValueKind.Number) is not { } value) return 0;
        if (value.TryGetUInt16(out var port)) return port;
        faults.Refuse($"{path}.{name}", $"{value.GetRawText()} is not a port");
        return 0;
    }

    PortProtocol ReadProtocol(JsonElement port, string path)
    {
        switch (JsonTexts.Text(port, "protocol"))
        {
            case null or "" or "TCP": return PortProtocol.Tcp;
            case "UDP": return PortProtocol.Udp;
            case "SCTP": return PortProtocol.Sctp;
            case var other:
                faults.Refuse($"{path}.protocol", $"\"{other}\" is neither TCP, UDP nor SCTP");
                return PortProtocol.Tcp;
        }
    }

    ImmutableArray<VolumeMount> ReadMounts(JsonElement container, string path)
    {
        var read = ImmutableArray.CreateBuilder<VolumeMount>();
        var taken = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (item, field) in faults.Items(container, "volumeMounts", path, MountsMax))
        {
            var volume = faults.Name(item, "name", field, Wire.Limits.Label);
            var at = JsonTexts.Text(item, "mountPath") ?? "";
            faults.RefuseIf(at.Length == 0 || at.Contains('\0'), $"{field}.mountPath", $"\"{at}\" is not a path");
            var whole = FromRoot(at);
            faults.RefuseIf(whole == "/" && at.Length > 0, $"{field}.mountPath", "must not be the root directory");
            if (!taken.TryAdd(whole, volume))
                faults.Refuse($"{field}.mountPath", $"\"{whole}\" is where \"{taken[whole]}\" is mounted already");
            var part = JsonTexts.Text(item, "subPath") ?? "";
            faults.RefuseIf(
                part.StartsWith('/') || VolumeReader.HasParent(part) || part.Contains('\0'), $"{field}.subPath",
                $"\"{part}\" is not a relative path without \"..\"");
            var expression = JsonTexts.Text(item, "subPathExpr") ?? "";
            faults.RefuseIf(
                expression.Length > 0 && (part.Length > 0 || expression.StartsWith('/') || VolumeReader.HasParent(expression)),
                $"{field}.subPathExpr", "must be a relative path without \"..\", and cannot be combined with subPath");
            read.Add(new VolumeMount(volume, whole, part.Length > 0 ? part : expression, JsonTexts.IsTrue(item, "readOnly"))
            {
                IsExpanded = expression.Length > 0, Propagation = ReadPropagation(item, field),
            });
        }
        return read.DrainToImmutable();
    }

    string ReadPropagation(JsonElement mount, string field)
    {
        switch (JsonTexts.Text(mount, "mountPropagation"))
        {
            case null or "" or "None": return "";
            case "HostToContainer": return "rslave";
            case "Bidirectional": return "rshared";
            case var other:
                faults.Refuse($"{field}.mountPropagation", $"\"{other}\" is neither None, HostToContainer nor Bidirectional");
                return "";
        }
    }
}
