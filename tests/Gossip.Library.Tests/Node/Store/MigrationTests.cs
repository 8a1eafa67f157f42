using System.Runtime.Versioning;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Upgrades;
using Gossip.Fixtures;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

/// <summary>A data directory that ee97c85 wrote is migrated with nothing lost, whatever interrupts the migration.</summary>
public sealed class MigrationTests : IDisposable
{
    const string Fixture = "format-1/node";
    const int HeaderBytes = 16; // of a file of format 1

    static readonly string[] StoreFiles = ["snapshot", "log"];

    readonly DataFixture data = new(Fixture);

    public void Dispose() => data.Dispose();

    [Fact]
    public void Every_record_is_kept_and_encrypted_and_the_old_files_are_copied()
    {
        AssertWhole(Open(data));
        Assert.Contains("Y29ycmVjdCBob3JzZQ", TextOf(data["format-1/snapshot"]), StringComparison.Ordinal);
        Assert.All(StoreFiles, file => Assert.DoesNotContain("Secret", TextOf(data[file]), StringComparison.Ordinal));

        AssertWhole(Open(data));
        Assert.Single(Directory.GetDirectories(data.Folder));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void Only_the_owner_can_read_the_copy()
    {
        const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes");
        foreach (var file in StoreFiles) File.SetUnixFileMode(data[file], ReadWrite | UnixFileMode.OtherRead);
        Open(data);
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(data["format-1"]));
        Assert.All(StoreFiles, file => Assert.Equal(ReadWrite, File.GetUnixFileMode(data[$"format-1/{file}"])));
    }

    [Fact]
    public void A_kill_after_any_step_and_again_after_any_step_of_the_retry_loses_nothing()
    {
        var count = Steps(data).Count();
        Assert.Equal(9, count);
        for (var first = 0; first <= count; first++)
            foreach (var second in (int[])[0, first / 2, count - 4])
            {
                using var killed = new DataFixture(Fixture);
                foreach (var (_, run) in Steps(killed).Take(first)) run();
                Assert.Empty(FolderCheck.Of(killed.Folder, DataFixture.Keyring).Damage);
                foreach (var (_, run) in Steps(killed).Take(second)) run();
                AssertWhole(Open(killed), killed);
            }
    }

    /// <summary>The file that each writing step creates before it renames it.</summary>
    public static TheoryData<string> PartialFiles =>
        ["format-1/snapshot.new", "format-1/log.new", "seal.new", "node.new", "snapshot.new", "log.new"];

    [Theory]
    [MemberData(nameof(PartialFiles))]
    public void A_kill_within_a_step_loses_nothing(string partial)
    {
        Directory.CreateDirectory(data["format-1"]);
        File.WriteAllBytes(data[partial], Original("snapshot")[..^7]);
        AssertWhole(Open(data));
        Assert.Empty(Directory.GetFiles(data.Folder, "*.new", SearchOption.AllDirectories));
    }

    [Theory]
    [MemberData(nameof(PartialFiles))]
    public void A_full_disk_at_any_step_leaves_the_old_files_in_place(string partial)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /dev/full");
        Directory.CreateDirectory(data["format-1"]);
        File.CreateSymbolicLink(data[partial], "/dev/full");

        Assert.Contains("from format 1: the disk is full", Assert.Throws<StoreFault>(() => Open(data)).Message, StringComparison.Ordinal);

        Assert.All(StoreFiles, file => Assert.Equal(Original(file), File.ReadAllBytes(data[file])));
        Assert.Empty(Directory.GetFiles(data.Folder, "*.new", SearchOption.AllDirectories));
        AssertWhole(Open(data));
    }

    [Fact]
    public void A_torn_end_is_dropped_and_is_no_damage()
    {
        var records = FormatOne.ReadLog(Original("log"), null)!.Records;
        foreach (var missing in (int[])[1, records[^1].Length, records[^1].Length + 5])
        {
            using var torn = new DataFixture(Fixture);
            File.WriteAllBytes(torn["log"], Original("log")[..^missing]);
            Assert.Equal(records[^1].Length + 8 - missing, FolderCheck.Of(torn.Folder).TornBytes);
            var contents = Open(torn);
            Assert.Empty(contents.Damage);
            Assert.Equal(Hex(records.SkipLast(1)), Hex(contents.Records));
        }
    }

    [Fact]
    public void A_damaged_record_is_reported_and_those_after_it_are_kept()
    {
        Flip(data["log"], HeaderBytes + 12);
        Assert.Equal(NextStart.Refuses, FolderCheck.Of(data.Folder).Next);
        var contents = Open(data);
        Assert.Equal(["the log is damaged at byte 16"], contents.Damage);
        Assert.Equal(Hex(FormatOne.ReadLog(Original("log"), null)!.Records.Skip(1)), Hex(contents.Records));
    }

    [Fact]
    public void A_bad_last_record_of_a_cleanly_closed_log_is_damage()
    {
        using var host = new DataFixture("format-1/host");
        Flip(host["log"], ^1);
        Assert.StartsWith("the log is damaged at byte", Assert.Single(Open(host).Damage), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("snapshot", 0, "the snapshot is damaged")]
    [InlineData("snapshot", 100, "the snapshot is damaged")]
    [InlineData("log", 0, "the log is missing, or its header is damaged")]
    [InlineData("log", 10, "the snapshot is older than the log")]
    public void A_damaged_file_is_reported_and_copied_even_if_the_migration_is_killed(string file, int at, string damage)
    {
        Flip(data[file], at);
        var damaged = File.ReadAllBytes(data[file]);
        foreach (var (_, run) in Steps(data).Take(Steps(data).Count() - 1)) run();
        Assert.Contains(damage, Open(data).Damage);
        Assert.Equal(damaged, File.ReadAllBytes(data[$"format-1/{file}"]));
    }

    [Fact]
    public void A_log_that_a_compaction_had_not_replaced_yet_is_skipped()
    {
        Flip(data["log"], 8); // generation 1 becomes 0
        var contents = Open(data);
        Assert.Equal((0, 0, true), (contents.Damage.Count, contents.Records.Count, contents.Snapshot.HasValue));
    }

    [Fact]
    public void An_upgrade_after_a_rollback_keeps_the_first_copy()
    {
        Open(data);
        File.WriteAllBytes(data["snapshot"], Original("snapshot"));
        Assert.Contains("restore the log too", Assert.Throws<StoreFault>(() => Open(data)).Message, StringComparison.Ordinal);
        File.WriteAllBytes(data["log"], Original("log")[..HeaderBytes]);

        Assert.Empty(Open(data).Records);

        Assert.Equal(Original("log"), File.ReadAllBytes(data["format-1/log"]));
        Assert.Equal(HeaderBytes, new FileInfo(data["format-1.2/log"]).Length);
    }

    [Fact]
    public void A_start_under_another_name_migrates_nothing()
    {
        using (var store = new FileStore(data.Folder, "other"))
            Assert.Contains("belongs to another node", Assert.Throws<StoreFault>(store.Open).Message, StringComparison.Ordinal);
        AssertWhole(Open(data));
    }

    [Theory]
    [InlineData("log", '4')]
    [InlineData("snapshot", '4')]
    [InlineData("log", '2')]
    [InlineData("node", '5')]
    public void An_unknown_format_is_rejected_and_no_file_is_touched(string file, char format)
    {
        using var newer = new DataFixture("format-3/node");
        var bytes = file == "node" ? Encoding.ASCII.GetBytes($"gossip data folder {format}\n") : File.ReadAllBytes(newer[file]);
        if (file != "node") bytes[7] = bytes[55] = (byte)format;
        File.WriteAllBytes(newer[file], bytes);
        var before = newer.Files();

        foreach (var attempt in (Action[])[() => Open(newer), () => FolderCheck.Of(newer.Folder, DataFixture.Keyring)])
            Assert.Contains($"has format {format}, written by another version", Assert.Throws<StoreFault>(attempt).Message);

        Assert.Equal(before, newer.Files());
    }

    [Fact]
    public void A_raised_format_lasts_through_a_repair_and_the_data_opens_whole()
    {
        using var current = new DataFixture("format-3/node");
        var records = Open(current).Records.Count;

        using (var store = new FileStore(current.Folder, DataFixture.NodeName, DataFixture.Keyring))
        {
            store.Open();
            store.RaiseFormat();
            store.ForgetDamage();
        }

        Assert.Equal(records, Open(current).Records.Count);
        Assert.Equal(StoreFormat.Partitioned, FolderCheck.Of(current.Folder, DataFixture.Keyring).Format);
    }

    static StoreContents Open(DataFixture data)
    {
        var keyring = DataFixture.Keyring;
        using var store = new SealedStore(new FileStore(data.Folder, DataFixture.NodeName, keyring), data.Folder, keyring);
        return store.Open();
    }

    static IEnumerable<(string Name, Action Run)> Steps(DataFixture data) =>
        Migration.Plan(new FolderFiles(data.Folder), DataFixture.NodeName, DataFixture.Keyring)?.Steps() ?? [];

    /// <summary>The payloads fill the old files to the last byte, so none was skipped.</summary>
    void AssertWhole(StoreContents contents, DataFixture? migrated = null)
    {
        Assert.Empty(contents.Damage);
        Assert.False(contents.IsClean); // a new writer id, in case the copy is ever restored
        Assert.Equal(Original("snapshot")[(HeaderBytes + 8)..], contents.Snapshot!.Value.ToArray());
        var (log, at) = (Original("log"), HeaderBytes);
        foreach (var record in contents.Records)
        {
            Assert.Equal(log[(at + 8)..(at + 8 + record.Length)], record.ToArray());
            at += 8 + record.Length;
        }
        Assert.Equal(log.Length, at);
        Assert.Equal(0, StoreSummary.Of(contents).Unreadable);
        Assert.All(StoreFiles, file => Assert.Equal(Original(file), File.ReadAllBytes((migrated ?? data)[$"format-1/{file}"])));
    }

    static byte[] Original(string file) => File.ReadAllBytes(DataFixture.Original($"{Fixture}/{file}"));

    static string TextOf(string path) => File.ReadAllText(path, Encoding.Latin1);

    static IEnumerable<string> Hex(IEnumerable<ReadOnlyMemory<byte>> records) => records.Select(record => Convert.ToHexString(record.Span));

    static void Flip(string path, Index at)
    {
        var bytes = File.ReadAllBytes(path);
        bytes[at] ^= 1;
        File.WriteAllBytes(path, bytes);
    }
}
