using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Gossip.Matrix;

namespace Gossip.Bench.Peers.Deploys;

/// <summary>Fills a cluster with sleeping instances from backups, which is many times faster than running each once.</summary>
static class SleeperRestore
{
    const int Registers = 1024;

    public static Task FillAsync(RowContext row, int count)
    {
        // Concurrent restores of one register's keys share its writes.
        var batches = Enumerable.Range(0, count).GroupBy(key => Core.Primitives.StableHash.Of(HashOf(row, key)) % Registers);
        return Parallel.ForEachAsync(batches, new ParallelOptions { MaxDegreeOfParallelism = 3 }, async (keys, _) =>
            await Task.WhenAll(keys.Select(key => RestoreAsync(row, key))));
    }

    static async Task RestoreAsync(RowContext row, int key)
    {
        using var backup = new MemoryStream(Encoding.UTF8.GetBytes($$"""
            {"type":"gossip-backup","format":1}
            {"type":"state","group":"instance/{{HashOf(row, key)}}","entries":1}
            {"type":"entry","key":"count","value":"{{Encode("1".PadRight(MatrixRows.SleeperBytes))}}"}
            {"type":"instance","name":"{{row.Name}}","key":"{{key}}","argument":"{{Encode(Guid.Empty)}}"}
            {"type":"end","lines":4}
            """));
        await row.Get<IGossipBackup>().RestoreAsync(backup);
        row.Once($"{key}=1");
        row.Ran(key);
    }

    static string HashOf(RowContext row, int key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{row.Name}/{key}")), 0, 12);

    static string Encode<T>(T value) => Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(value));
}
