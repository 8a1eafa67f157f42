using Gossip.Core.Ports;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

public sealed class ProcessRecordTests : IDisposable
{
    readonly string folder;

    public ProcessRecordTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux names its boot");
        folder = Directory.CreateTempSubdirectory("gossip-lock-").FullName;
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void The_last_processes_that_left_their_record_have_crashed()
    {
        uint[] ids = [.. Enumerable.Range(0, 20).Select(_ => Crash().Current)];

        Assert.Equal(ids[^ProcessHistory.MaxCrashed..], Crash().Crashed);
    }

    [Fact]
    public void A_copy_of_the_file_and_another_boot_prove_nothing()
    {
        Crash();
        File.Copy(Path.Combine(folder, "lock"), Path.Combine(folder, "copy"));

        Assert.Empty(Crash(file: "copy").Crashed);
        Assert.Empty(Crash(boot: "another").Crashed);
    }

    [Fact]
    public void A_process_that_has_released_the_directory_may_still_run()
    {
        using (var first = FolderLock.Take(folder)) Assert.NotNull(first.RecordProcess());
        using var second = FolderLock.Take(folder);

        Assert.Empty(second.RecordProcess()!.Crashed);
    }

    ProcessHistory Crash(string file = "lock", string boot = "boot")
    {
        using var handle = File.OpenHandle(Path.Combine(folder, file), FileMode.OpenOrCreate, FileAccess.ReadWrite);
        return ProcessRecord.Append(handle, boot)!;
    }
}
