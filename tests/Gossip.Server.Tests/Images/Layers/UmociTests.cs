using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Layers;

/// <summary>The layers, stacked by overlayfs, must be the tree that umoci extracts from them.</summary>
[SystemTest]
public sealed class UmociTests : IDisposable
{
    /// <summary>Read and execute for user 1234, as a default ACL.</summary>
    const string Acl = "\x02\0\0\0\x01\0\x07\0\xFF\xFF\xFF\xFF\x02\0\x05\0\xD2\x04\0\0\x04\0\x05\0\xFF\xFF\xFF\xFF"
        + "\x10\0\x05\0\xFF\xFF\xFF\xFF\x20\0\x05\0\xFF\xFF\xFF\xFF";

    static readonly Dictionary<string, TarBuilder[]> Cases = new()
    {
        ["every kind of entry"] = [SampleArchives.EveryKind()],
        ["sparse files"] = [SampleArchives.Sparse(Base(), "0.0").HardLink("a", "sparse"),
            SampleArchives.Sparse(new(), "0.1").HardLink("b", "sparse"), SampleArchives.Sparse(new(), "1.0")],
        ["parents without entries"] = [Base(), new TarBuilder().File("tmp/x").File("home/app/deep/x"), new TarBuilder().File("home/app/y")],
        ["below a lower symbolic link"] = [Base(), new TarBuilder().File("lib/new").File("absolute/other").File("lib/.wh.libc")],
        ["a directory replaces a link"] = [Base(), new TarBuilder().Directory("lib").File("lib/new")],
        ["hard links across layers"] =
            [Base(), new TarBuilder().HardLink("tmp/libc", "lib/libc").HardLink("etc/a", "etc/b"), new TarBuilder().File("etc/b", "new")],
        ["whiteouts"] = [Base(), new TarBuilder().File("etc/.wh.a").File(".wh.home").File(".wh.lib").File("tmp/.wh.nothing")
            .Directory("fresh").File("fresh/.wh.nothing").File("etc/b", "new").File("etc/.wh.b"), new TarBuilder().Directory("home")],
        ["opaque before its siblings"] = [Base(), new TarBuilder().File("etc/.wh..wh..opq").Directory("etc/sub").File("etc/sub/new")],
        ["opaque after its siblings"] = [Base(), new TarBuilder().File("etc/.wh.a").Directory("etc/sub").File("etc/sub/.wh.c")
            .File("etc/sub/new").File("etc/.wh..wh..opq"), new TarBuilder().File("etc/later")],
        ["whiteouts of children, then of their parents"] = [Base(), new TarBuilder().File("etc/sub/.wh.c").File("etc/new").File(".wh.etc")
            .File("usr/lib/.wh..wh..opq").File(".wh.usr").File("usr/.wh.lib").File("home/app/.wh.deep").File("home/.wh..wh..opq")],
        ["an opaque root"] = [Base(), new TarBuilder().Directory("etc").File("etc/new").File(".wh..wh..opq").Directory("usr")],
        ["a whiteout and its directory"] =
            [Base(), new TarBuilder().File(".wh.etc").Directory("etc").File("etc/new").Directory("usr").File("usr/new").File(".wh.usr")],
        ["entries replace each other"] = [Base(), new TarBuilder().File("etc").Directory("etc", "700").File("etc/new")
            .Directory("d").File("d/e").File("d", "file").File("f", "1").HardLink("g", "f").File("f", "2")
            .Pax(("SCHILY.xattr.user.old", "1")).Directory("h").Directory("h", "711").File("home", "file").Symlink("usr", "tmp")],
        ["the root's attributes"] = [Base().Directory(".", "711", 5, 6), new TarBuilder().File("x"), new TarBuilder()],
        ["default ACLs"] = [Base().Pax(("SCHILY.xattr.system.posix_acl_default", Acl)).Directory("acl").File("acl/a").Directory("acl/d"),
            new TarBuilder().File("acl/b")],
        ["a layer twice"] = [Base(), new TarBuilder().File("x", "1"), new TarBuilder().File("x", "2"), new TarBuilder().File("x", "1")],
    };

    readonly TestStore store = new();

    public static TheoryData<string> Names => [.. Cases.Keys];

    public void Dispose() => store.Dispose();

    [Theory, MemberData(nameof(Names))]
    public Task The_stack_is_umocis_tree(string name) => CompareAsync(Cases[name].Select(tar => tar.ToArray()));

    [Theory]
    [InlineData("--format=posix --xattrs --sparse-version=1.0")]
    [InlineData("--format=posix --sparse-version=0.1")]
    [InlineData("--format=posix --sparse-version=0.0")]
    [InlineData("--format=gnu")]
    public async Task Archives_of_GNU_tar_give_the_files_back(string format)
    {
        TestStore.RequireRoot();
        TestStore.Shell("""
            mkdir tree; cd tree; truncate -s 9M holes; ln holes "$(printf '%0150d' 1)"; mkfifo fifo
            for i in $(seq 30); do echo $i | dd of=holes bs=64k seek=$((i * 3)) conv=notrunc status=none; done
            find . -exec touch -d @1000 {} +; tar -S $1 -cf ../layer.tar .
            """, store.Scratch, format);
        var tar = await File.ReadAllBytesAsync(Path.Combine(store.Scratch, "layer.tar"));

        var merged = store.Overlay(await store.UnpackAsync(BuiltImage.Of(BuiltLayer.Of(tar, Packing.Zstd))));

        Assert.Equal(Describe(Path.Combine(store.Scratch, "tree")), Describe(merged));
        Assert.InRange(int.Parse(TestStore.Shell("stat -c %b holes", merged)) * 512, 1, 1 << 20);
    }

    /// <summary>Few names, so that entries often meet. Each has its parents before it, and a path is never used through a file.</summary>
    [Fact]
    public async Task Random_stacks_are_umocis_trees()
    {
        var random = new Random(31);
        var layers = Enumerable.Range(0, 5).Select(_ => new TarBuilder().Directory(".")).ToArray();
        for (var tree = 0; tree < 60; tree++)
            foreach (var tar in layers)
                for (var count = random.Next(5); count > 0; count--)
                {
                    var (parent, name) = ($"t{tree}", "ab"[random.Next(2)]);
                    tar.Directory(parent);
                    for (var depth = random.Next(3); depth > 0; depth--)
                        tar.Directory(parent += $"/{"ab"[random.Next(2)]}", $"7{count}{count}");
                    _ = random.Next(7) switch
                    {
                        0 or 1 => tar.File($"{parent}/{name}", $"{random.Next()}", user: count),
                        2 => tar.Directory($"{parent}/{name}", user: count),
                        3 => tar.Symlink($"{parent}/{name}", "nowhere"),
                        4 => tar.File($"{parent}/.wh..wh..opq"),
                        _ => tar.File($"{parent}/.wh.{name}"),
                    };
                }

        await CompareAsync(layers.Select(tar => tar.ToArray()));
    }

    [Fact]
    public async Task An_archive_cannot_steer_overlayfs()
    {
        TestStore.RequireRoot();
        var upper = new TarBuilder()
            .Pax(("SCHILY.xattr.trusted.overlay.opaque", "y"), ("SCHILY.xattr.trusted.overlay.redirect", "/usr")).Directory("etc")
            .Pax(("SCHILY.xattr.trusted.overlay.metacopy", ""), ("SCHILY.xattr.com.apple.provenance", "1")).File("etc/a", "new")
            .Pax(("SCHILY.xattr.user.on-link", "1")).Symlink("link", "etc").Device("etc/b", '3', 0, 0);

        var merged = store.Overlay(await store.UnpackAsync(BuiltImage.Of(BuiltLayer.Of(Base()), BuiltLayer.Of(upper))));

        Assert.Equal("a\nsub\nnew", TestStore.Shell("ls etc; cat etc/a", merged));
    }

    [Fact]
    public async Task The_most_layers_can_be_mounted()
    {
        TestStore.RequireRoot();
        using var fast = new TestStore(megabytes: 32);
        var layers = Enumerable.Range(1, 499).Select(i => BuiltLayer.Of(new TarBuilder().File($"d/{i}")));

        var merged = fast.Overlay(await fast.UnpackAsync(BuiltImage.Of([.. layers]))); // the overlay adds an empty one

        Assert.Equal(499, Directory.GetFiles(Path.Combine(merged, "d")).Length);
    }

    static TarBuilder Base() => new TarBuilder().Directory(".").Directory("tmp", "1777")
        .Directory("etc").File("etc/a", "a").File("etc/b", "b").Directory("etc/sub", "750").File("etc/sub/c", "c")
        .Directory("usr").Directory("usr/lib").File("usr/lib/libc", "libc").Symlink("lib", "usr/lib").Symlink("absolute", "/usr/../lib/")
        .Directory("home").Pax(("SCHILY.xattr.user.note", "kept")).Directory("home/app", "700", 1000, 1000).Directory("home/app/deep");

    async Task CompareAsync(IEnumerable<byte[]> layers)
    {
        TestStore.RequireRoot();
        Assert.SkipUnless(File.Exists("/usr/bin/umoci") && File.Exists("/usr/bin/getfattr"), "'umoci' or 'attr' is not installed");
        var image = BuiltImage.Of([.. layers.Select(tar => BuiltLayer.Of(tar))]);
        image.WriteLayout(Path.Combine(store.Scratch, "layout"), "test");
        TestStore.Shell("umoci raw unpack --image layout:test flat", store.Scratch);
        // umoci leaves the present time on a directory that a whiteout emptied after its entry.
        TestStore.Shell($"find flat -type d -newermt @{TarBuilder.Time} -exec touch -d @{TarBuilder.Time} {{}} +", store.Scratch);

        var merged = store.Overlay(await store.UnpackAsync(image));

        Assert.Equal(Describe(Path.Combine(store.Scratch, "flat")), Describe(merged));
    }

    /// <summary>Everything about each entry, and which names share an inode.</summary>
    static string[] Describe(string tree) => TestStore.Shell("""
        export LC_ALL=C
        find . -printf '%p %y %m %U:%G %T@ %l\n' | sort
        find . -type f -exec md5sum {} + | sort -k 2
        find . \( -type b -o -type c \) -exec stat -c '%n %t:%T' {} + | sort
        find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex
        find . ! -type d -printf '%p\t%i\n' | sort | awk -F '\t' '$2 in first { print $1, "is", first[$2]; next } { first[$2] = $1 }'
        """, tree).Split('\n');
}
