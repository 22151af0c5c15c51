using ActorCluster.Keyspace.Rows;
using ActorCluster.Tables.Tests;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests.FastPaths;

/// <summary>A store overwrites a row in place only if nothing else can have its value.</summary>
public abstract class OverwrittenRowTests
{
    static readonly byte[] Key = [1];

    private protected abstract IRowStore NewStore();

    [Theory]
    [InlineData("get")]
    [InlineData("range")]
    [InlineData("deletion")]
    [InlineData("view")]
    public void A_value_that_was_read_never_changes(string access)
    {
        using var rows = NewStore();
        rows.SetCopy(Key, "first"u8);
        var value = access switch
        {
            "get" => ValueIn(rows),
            "range" => rows.Read([], null).Single().Value,
            "deletion" => rows.ReadToDelete([], null).Single().Value,
            _ => ValueIn(rows.Capture()),
        };

        rows.SetCopy(Key, "later"u8);

        Assert.Equal(("first", "later"), (value.ToStringUtf8(), ValueIn(rows).ToStringUtf8()));
    }

    [Theory]
    [InlineData(500, false)]
    [InlineData(990, true)]
    [InlineData(1_010, true)]
    [InlineData(1_100, false)]
    public void A_borrowed_value_of_a_similar_length_is_overwritten(int length, bool isInPlace)
    {
        using var rows = NewStore();
        rows.SetCopy(Key, new byte[1_000]);
        Assert.True(rows.TryBorrow(Key, out var borrowed));
        var before = rows.Bytes;
        var next = Enumerable.Repeat<byte>(7, length).ToArray();

        rows.SetCopy(Key, next);

        Assert.Equal(next, ValueIn(rows).ToByteArray());
        Assert.Equal((isInPlace, before + length - 1_000), (borrowed[0] == 7, rows.Bytes));
    }

    static ByteString ValueIn(IRowReader rows) => rows.TryGet(Key, out var value) ? value : throw new KeyNotFoundException();

    public sealed class InMemory : OverwrittenRowTests
    {
        private protected override IRowStore NewStore() => new MemoryRowStore();
    }

    public sealed class OnDisk : OverwrittenRowTests, IDisposable
    {
        readonly TestDisk _disk = new();

        [Fact]
        public void A_value_that_is_being_flushed_never_changes()
        {
            using var rows = NewStore();
            rows.SetCopy(Key, "first"u8);
            Assert.True(rows.TryBorrow(Key, out var flushed));
            Assert.NotNull(rows.BeginKeeping());

            rows.SetCopy(Key, "later"u8);

            Assert.Equal(("first", "later"), (flushed.ToStringUtf8(), ValueIn(rows).ToStringUtf8()));
        }

        public void Dispose() => _disk.Dispose();

        private protected override IRowStore NewStore() => _disk.NewStore();
    }
}
