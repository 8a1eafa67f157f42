using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service's container: what it runs, its health check and its resources.</summary>
/// <param name="built">Its image, if the project builds that.</param>
sealed class Container(Service service, Diagnostics diagnostics, string? built)
{
    /// <summary>The most that a probe may have. Docker never kills a container for its health.</summary>
    const int NeverGivesUp = 1_000_000;

    const int DefaultCpuPeriod = 100_000;

    public static bool HasHealthCheck(Service service) =>
        !service["healthcheck"]["disable"].IsTrue && service["healthcheck"]["test"].Items is [{ Text: not "NONE" }, ..];

    public static int WholeSeconds(Entry duration, int otherwise) => duration.Number is > 0 and { } n ? (int)decimal.Ceiling(n) : otherwise;

    public JsonObject ToJson()
    {
        var (command, args) = CommandLine();
        var health = service["healthcheck"];
        var interval = WholeSeconds(health["interval"], 30);
        var retries = health["retries"].Number is > 0 and { } count ? (int)Math.Min(count, NeverGivesUp) : 3;
        return Map(
            ("name", service.Name), ("image", built ?? Image()), ("imagePullPolicy", built is null ? PullPolicy() : "IfNotPresent"),
            ("command", TextList(command.Select(Literal))), ("args", TextList(args.Select(Literal))),
            ("workingDir", service["working_dir"].Text is { Length: > 0 } directory ? directory : null), ("env", List(Variables())),
            ("tty", IfTrue(service["tty"].IsTrue)), ("stdin", IfTrue(service["stdin_open"].IsTrue)),
            ("startupProbe", health["start_period"].Number > 0
                ? Probe(WholeSeconds(health["start_interval"], Math.Min(5, interval)), NeverGivesUp)
                : null),
            ("readinessProbe", Probe(interval, retries)), ("resources", Resources()),
            ("lifecycle", Map(("postStart", Hook("post_start")), ("preStop", Hook("pre_stop")), ("stopSignal", StopSignal()))))!;
    }

    /// <summary>Kubernetes expands <c>$(NAME)</c> and <c>$$</c> in commands and values, but not in probes and hooks.</summary>
    static string Literal(string text) =>
        text.Contains("$(", StringComparison.Ordinal) || text.Contains("$$", StringComparison.Ordinal)
            ? text.Replace("$", "$$", StringComparison.Ordinal)
            : text;

    string? Image()
    {
        if (service["image"].Text is { Length: > 0 } image) return image;
        diagnostics.Error(service["build"], service["build"].IsSet
            ? "is built only by 'gossip apply': use that, or push the image and name it in 'image:'"
            : "has no image: add 'image:'");
        return null;
    }

    string PullPolicy()
    {
        var policy = service["pull_policy"];
        if (policy.Text is not (null or "always" or "never" or "missing"))
            diagnostics.Warn(policy, $"'{policy.Text}' has no effect: the image is pulled if it is missing");
        return policy.Text switch { "always" => "Always", "never" => "Never", _ => "IfNotPresent" };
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
        foreach (var (name, value) in service["environment"].Fields)
        {
            if (name.Length == 0 || name.AsSpan().ContainsAny('=', '\0')) diagnostics.Error(value, "needs a name, without '=' in it");
            else if (value.Text is { } text) yield return Map(("name", name), ("value", Literal(text)));
        }
    }

    JsonObject? Probe(int period, int failures)
    {
        var health = service["healthcheck"];
        if (health.IsSet && !health["disable"].IsTrue && health["test"].Items.Count == 0)
            diagnostics.Warn(health, "has no effect without 'test': the image's HEALTHCHECK is not used, so copy its command");
        if (!HasHealthCheck(service)) return null;
        string[]? command = health["test"].Texts.ToArray() switch
        {
            ["CMD", _, ..] words => words[1..],
            ["CMD-SHELL", _, ..] words => ["/bin/sh", "-c", .. words[1..]],
            _ => null,
        };
        if (command is null) diagnostics.Error(health["test"], "must be a text, or a list of CMD or CMD-SHELL and a command");
        return Map(
            ("exec", Map(("command", TextList(command ?? [])))), ("periodSeconds", period),
            ("timeoutSeconds", WholeSeconds(health["timeout"], 30)), ("failureThreshold", failures));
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
            ("limits", Map(("cpu", cpu), ("memory", memory))),
            ("requests", Map(
                ("cpu", Amount(reserved["cpus"].Number, isCpu: true) ?? (cpu is null ? null : "0")),
                ("memory", reservedMemory ?? (memory is null ? null : "0")))));
    }

    public static string? Amount(decimal? amount, bool isCpu) => amount is not (> 0 and { } n) ? null
        : isCpu ? $"{Scalars.Format(decimal.Ceiling(n * 1000))}m"
        : n % (1 << 20) == 0 ? $"{Scalars.Format(n / (1 << 20))}Mi"
        : Scalars.Format(n);
}
