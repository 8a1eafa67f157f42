using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service's container: what it runs, its health check and its resources.</summary>
sealed class Container(Service service, Diagnostics diagnostics, ServiceImages images)
{
    const int DefaultCpuPeriod = 100_000;

    public static int WholeSeconds(Entry duration, int otherwise) => duration.Number is > 0 and { } n ? (int)decimal.Ceiling(n) : otherwise;

    public JsonObject ToJson()
    {
        var (command, args) = CommandLine();
        var health = new Health(service, images.Describe(service));
        health.Check(diagnostics);
        return Map(
            ("name", service.Name), ("image", Image()), ("imagePullPolicy", PullPolicy()),
            ("command", TextList(command.Select(Literal))), ("args", TextList(args.Select(Literal))),
            ("workingDir", service["working_dir"].Text is { Length: > 0 } directory ? directory : null), ("env", List(Variables())),
            ("tty", IfTrue(service["tty"].IsTrue)), ("stdin", IfTrue(service["stdin_open"].IsTrue)),
            ("restartPolicy", new Restarts(service).OfContainer()),
            ("startupProbe", health.StartupProbe()), ("readinessProbe", health.ReadinessProbe()), ("resources", Resources()),
            ("lifecycle", Map(("postStart", Hook("post_start")), ("preStop", Hook("pre_stop")), ("stopSignal", StopSignal()))))!;
    }

    /// <summary>Kubernetes expands <c>$(NAME)</c> and <c>$$</c> in commands and values, but not in probes and hooks.</summary>
    static string Literal(string text) =>
        text.Contains("$(", StringComparison.Ordinal) || text.Contains("$$", StringComparison.Ordinal)
            ? text.Replace("$", "$$", StringComparison.Ordinal)
            : text;

    string? Image()
    {
        if (images.ImageOf(service) is { } image) return image;
        diagnostics.Error(service["build"], service["build"].IsSet
            ? "is built only by 'gossip apply': use that, or push the image and name it in 'image:'"
            : "has no image: add 'image:'");
        return null;
    }

    string PullPolicy()
    {
        var policy = service["pull_policy"];
        if (policy.Text is not (null or "always" or "never" or "missing" or "build"))
            diagnostics.Warn(policy, $"'{policy.Text}' has no effect between applies: a running service keeps its image");
        return images.PullPolicyOf(service);
    }

    /// <summary>An empty entrypoint removes the image's, so the command takes its place.</summary>
    (IEnumerable<string> Command, IEnumerable<string> Args) CommandLine()
    {
        var (entrypoint, command) = (service["entrypoint"], service["command"]);
        if (entrypoint.List is not ([] or [{ Text: "" }])) return (entrypoint.Texts, command.Texts);
        if (command.Items.Count == 0) diagnostics.Error(entrypoint, "is empty, so the service needs a command: add 'command:'");
        return (command.Texts, []);
    }

    IEnumerable<JsonNode?> Variables()
    {
        var templates = new SwarmTemplates(service, diagnostics);
        foreach (var variable in templates.Variables()) yield return variable;
        foreach (var (name, value) in service["environment"].Fields)
        {
            if (name.Length == 0 || name.AsSpan().ContainsAny('=', '\0')) diagnostics.Error(value, "needs a name, without '=' in it");
            else if (SwarmTemplates.IsTemplate(value)) yield return Map(("name", name), ("value", templates.ValueOf(value)));
            else if (value.Text is { } text) yield return Map(("name", name), ("value", Literal(text)));
        }
    }

    JsonObject? Hook(string key)
    {
        var hooks = service[key].Items;
        if (hooks.Count > 1) diagnostics.Error(hooks[1], "is a second command, and a hook has one: join them with sh -c");
        return hooks.Count == 0 ? null : Map(("exec", Map(("command", TextList(hooks[0]["command"].Texts)))));
    }

    string? StopSignal() => service["stop_signal"].Text?.ToUpperInvariant() switch
    {
        null or "" => null,
        "1" => "SIGHUP",
        "2" => "SIGINT",
        "3" => "SIGQUIT",
        "9" => "SIGKILL",
        "15" => "SIGTERM",
        ['S', 'I', 'G', ..] name => name,
        var name => $"SIG{name}",
    };

    JsonObject? Resources()
    {
        var (limits, reserved) = (service.Deploy["resources"]["limits"], service.Deploy["resources"]["reservations"]);
        var period = service["cpu_period"].Number is >= 1 and { } given ? given : DefaultCpuPeriod;
        var cpu = Amount(limits["cpus"].Or(service["cpus"]).Number ?? service["cpu_quota"].Number / period, isCpu: true);
        var memory = Amount(limits["memory"].Or(service["mem_limit"]).Number, isCpu: false);
        var reservedMemory = Amount(reserved["memory"].Or(service["mem_reservation"]).Number, isCpu: false);
        // A limit without a request would reserve all of it, which Compose does not.
        return Map(
            ("limits", Map(("cpu", cpu), ("memory", memory), ("gossip.dev/gpu", Devices.Gpus(service, diagnostics)))),
            ("requests", Map(
                ("cpu", Amount(reserved["cpus"].Number, isCpu: true) ?? (cpu is null ? null : "0")),
                ("memory", reservedMemory ?? (memory is null ? null : "0")))));
    }

    public static string? Amount(decimal? amount, bool isCpu) => amount is not (> 0 and { } n) ? null
        : isCpu ? $"{Scalars.Format(decimal.Ceiling(n * 1000))}m"
        : n % (1 << 20) == 0 ? $"{Scalars.Format(n / (1 << 20))}Mi"
        : Scalars.Format(n);
}
