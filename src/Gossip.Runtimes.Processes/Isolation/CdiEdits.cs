using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>Adds what CDI devices need to a container's <c>config.json</c>.</summary>
static class CdiEdits
{
    /// <exception cref="CreateError">A specification is wrong, or names a device that the machine lacks.</exception>
    public static void Apply(CdiDevices devices, JsonObject config)
    {
        try
        {
            foreach (var edits in devices.Edits) Apply(edits, config);
        }
        catch (Exception error) when (error is InvalidOperationException or FormatException or OverflowException or IOException)
        {
            var names = string.Join(", ", devices.Names);
            throw new CreateError(CreateError.Failed, $"cannot pass {names}: {error.Message}. Generate its CDI specification again");
        }
    }

    static void Apply(JsonObject edits, JsonObject config)
    {
        var process = config["process"]!;
        foreach (var entry in Texts(edits["env"]))
        {
            var name = entry.Split('=')[0];
            List(process, "env").RemoveAll(old => ((string)old!).Split('=')[0] == name);
            List(process, "env").Add((JsonNode)entry);
        }
        foreach (var device in Items(edits["deviceNodes"])) AddDevice(device, config["linux"]!, process["user"]!);
        foreach (var mount in Items(edits["mounts"]))
        {
            var options = string.Join(',', Texts(mount["options"]).DefaultIfEmpty("bind"));
            List(config, "mounts").Add((JsonNode)ContainerConfig.Mount(
                Text(mount, "hostPath"), Text(mount, "containerPath"), (string?)mount["type"] ?? "none", options));
        }
        foreach (var hook in Items(edits["hooks"]))
        {
            var added = new JsonObject { ["path"] = Text(hook, "path"), ["args"] = hook["args"]?.DeepClone() };
            added["env"] = hook["env"]?.DeepClone();
            if (Number(hook["timeout"]) is { } timeout) added["timeout"] = timeout;
            List(config["hooks"] ??= new JsonObject(), Text(hook, "hookName")).Add((JsonNode)added);
        }
        foreach (var group in Items(edits["additionalGids"]).Select(Number).Where(group => group > 0))
            List(process["user"]!, "additionalGids").Add((JsonNode?)group);
    }

    static void AddDevice(JsonNode device, JsonNode linux, JsonNode user)
    {
        var (path, type) = (Text(device, "path"), (string?)device["type"]);
        var (major, minor, mode) = (Number(device["major"]), Number(device["minor"]) ?? 0, Number(device["fileMode"]));
        if (type is null || (major is null && type != "p"))
        {
            using var file = OpenFile.At((string?)device["hostPath"] ?? path);
            if (file.Type is not (FileType.BlockDevice or FileType.CharacterDevice)) throw new IOException($"{path} is not a device");
            (type, major, minor) = (file.Type == FileType.BlockDevice ? "b" : "c", file.Device.Major, file.Device.Minor);
            mode ??= (long)file.Mode;
        }
        List(linux, "devices").RemoveAll(old => (string?)old!["path"] == path);
        List(linux, "devices").Add((JsonNode)new JsonObject
        {
            ["path"] = path,
            ["type"] = type,
            ["major"] = major,
            ["minor"] = minor,
            ["fileMode"] = mode & 0xFFF,
            ["uid"] = Number(device["uid"]) ?? user["uid"]!.DeepClone(),
            ["gid"] = Number(device["gid"]) ?? user["gid"]!.DeepClone(),
        });
        var access = (string?)device["permissions"] is { Length: > 0 } given ? given : "rwm";
        if (type is not ("b" or "c") || access == "none") return;
        List(linux["resources"]!, "devices").Add(
            (JsonNode)new JsonObject { ["allow"] = true, ["type"] = type, ["major"] = major, ["minor"] = minor, ["access"] = access });
    }

    static JsonArray List(JsonNode parent, string name) => (parent[name] ??= new JsonArray()).AsArray();

    static IEnumerable<JsonNode> Items(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    static IEnumerable<string> Texts(JsonNode? list) => Items(list).Select(item => (string)item!);

    static string Text(JsonNode parent, string name) => (string?)parent[name] ?? throw new FormatException($"`{name}` is missing");

    /// <summary>In YAML, a leading zero makes a number octal.</summary>
    static long? Number(JsonNode? value) => (string?)value switch
    {
        null => null,
        ['0', _, ..] octal => Convert.ToInt64(octal.Replace("o", "", StringComparison.Ordinal), 8),
        var text => long.Parse(text, CultureInfo.InvariantCulture),
    };
}
