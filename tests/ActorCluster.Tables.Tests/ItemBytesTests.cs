using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Replicas of earlier releases build every item, and must compute the same counts and index rows.</summary>
public sealed class ItemBytesTests
{
    static readonly string[] Indexed = ["id", "größe", "by", "shown", new('x', 300)];
    static readonly string[] Texts = [.. Indexed, "", "other", "😀", new('y', 20_000)];
    static readonly string[] Numbers = ["0", "-1", "12.5", "0.000001", "1" + new string('0', 125)];

    static readonly TableDefinition Table = new()
    {
        Key = new TableKey { Partition = { Named(0) }, Sort = { Named(1) } },
        Indexes = { new TableIndex { Key = new TableKey { Partition = { Named(2) } }, Included = { Indexed[3] } } },
        Expiry = new TableIndex { Key = new TableKey { Partition = { Named(4) } } },
    };

    readonly Random _random = new(1);

    [Fact]
    public void The_bytes_of_an_item_give_the_size_depth_and_indexed_attributes_of_the_built_item()
    {
        for (var i = 0; i < 500; i++)
        {
            var item = NextItem(levels: 3);

            var sized = new SizedItem(Table, item.ToByteString());

            Assert.Equal(AttributeValues.SizeOf(item), sized.Size);
            Assert.Equal(item.Values.Select(AttributeValues.DepthOf).DefaultIfEmpty().Max(), sized.Depth);
            Assert.Equal(item.Only(Indexed), sized.Indexed);
            Assert.Equal(item, sized.Build());
        }
    }

    static KeyAttribute Named(int index) => new() { Name = Indexed[index] };

    string[] Some(string[] choices) => _random.GetItems(choices, _random.Next(5));

    string One(string[] choices) => choices[_random.Next(choices.Length)];

    Item NextItem(int levels)
    {
        var item = new Item();
        foreach (var name in Some(Texts)) item.Set(name, NextValue(levels));
        // Unknown fields: a varint with the number of the names, and a string.
        if (_random.Next(10) == 0) item.MergeFrom(new byte[] { 0x08, 0x01, 0x1A, 0x01, 0x41 });
        return item;
    }

    AttributeValue NextValue(int levels) => _random.Next(levels > 0 ? 10 : 8) switch
    {
        0 => new() { S = One(Texts) },
        1 => new() { N = One(Numbers) },
        2 => new() { B = ByteString.CopyFromUtf8(One(Texts)) },
        3 => new() { Boolean = _random.Next(2) == 0 },
        4 => new() { Null = true },
        5 => new() { Ss = new TextSet { Values = { Some(Texts) } } },
        6 => new() { Ns = new TextSet { Values = { Some(Numbers) } } },
        7 => new() { Bs = new BytesSet { Values = { Some(Texts).Select(ByteString.CopyFromUtf8) } } },
        8 => new() { M = NextItem(levels - 1) },
        _ => new() { L = new ValueList { Values = { NextItem(levels - 1).Values } } },
    };
}
