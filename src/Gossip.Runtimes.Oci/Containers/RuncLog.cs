using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>The log of one run of runc. Its exit code alone does not tell its own failure from the program's.</summary>
sealed class RuncLog(string path)
{
    public string[] Options => ["--log", path, "--log-format", "json"];

    /// <summary>Why runc could not start the program, with the exit code that a shell would have; null if it reported no error.</summary>
    public StartError? Error()
    {
        if (Entries().LastOrDefault(entry => (string?)entry["level"] is "error" or "fatal") is not { } error) return null;
        var message = (string?)error["msg"] ?? "";
        var code = !Has("exec: \"") ? StartError.Invalid
            : Has("not found") || Has("no such file") ? StartError.NotFound
            : StartError.NotUsable;
        return new StartError(code, message);

        bool Has(string text) => message.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>Of a child of runc that has ended. It is logged only with <c>--debug</c>.</summary>
    public int? ExitCodeOf(int pid) =>
        (int?)Entries().FirstOrDefault(entry => (string?)entry["msg"] == "process exited" && (int?)entry["pid"] == pid)?["status"];

    public void Delete() => File.Delete(path);

    IEnumerable<JsonObject> Entries() =>
        (ProcessTable.ReadText(path) ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse).OfType<JsonObject>();

    static JsonNode? Parse(string line)
    {
        try
        {
            return JsonNode.Parse(line);
        }
        catch (JsonException)
        {
            return null; // runc is still writing it
        }
    }
}
