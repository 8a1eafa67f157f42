using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Gossip.Matrix;

namespace Gossip.Bench.Peers.Deploys;

/// <summary>Fills a cluster with sleeping instances from a backup, which is many times faster than running each once.</summary>
static class SleeperRestore
{
    public static async Task FillAsync(RowContext row, int count)
    {
        using var backup = new MemoryStream();
        foreach (var line in LinesOf(row, count)) backup.Write(Encoding.UTF8.GetBytes(line + "\n"));
        backup.Position = 0;
        await row.Get<IGossipBackup>().RestoreAsync(backup);
        for (var key = 0; key < count; key++)
        {
            row.Once($"{key}=1");
            row.Ran(key);
        }
    }

    static IEnumerable<string> LinesOf(RowContext row, int count)
    {
        yield return """{"type":"gossip-backup","format":1}""";
        for (var key = 0; key < count; key++)
        {
            yield return $$"""{"type":"state","group":"instance/{{HashOf(row, key)}}","entries":1}""";
            yield return $$"""{"type":"entry","key":"count","value":"{{Encode("1".PadRight(MatrixRows.SleeperBytes))}}"}""";
        }

        for (var key = 0; key < count; key++)
            yield return $$"""{"type":"instance","name":"{{row.Name}}","key":"{{key}}","argument":"{{Encode(Guid.Empty)}}"}""";
        yield return $$"""{"type":"end","lines":{{(3 * count) + 1}}}""";
    }

    static string HashOf(RowContext row, int key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{row.Name}/{key}")), 0, 12);

    static string Encode<T>(T value) => Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(value));
}
