using System.Buffers.Text;
using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Reads a grain's durable collections without its code. A collection's stored shape names the encodings of its keys and values.</summary>
static class CollectionPages
{
    public static IEnumerable<CollectionDetails> List(IRowReader rows, string grain)
    {
        var (from, to) = CollectionKeys.InfosOf(CollectionKeys.PrefixOf(grain));
        foreach (var row in rows.Read(from, to))
        {
            var info = CollectionInfo.Parser.ParseFrom(row.Value);
            yield return new CollectionDetails { Name = OrderedText.Read(row.Key.AsSpan(from.Length)), Shape = info.Shape, Count = info.Count };
        }
    }

    public static CollectionPage Read(IRowReader rows, string grain, ReadCollection read)
    {
        var (page, owner) = (new CollectionPage(), CollectionKeys.PrefixOf(grain));
        if (!rows.TryGet(CollectionKeys.Stored(owner, CollectionKeys.InfoOf(read.Name)), out var stored)) return page;
        var info = CollectionInfo.Parser.ParseFrom(stored);
        var prefix = CollectionKeys.Stored(owner, info.Prefix);
        var holdsJson = info.Shape.EndsWith(" JSON values", StringComparison.Ordinal);
        var bytes = 0;
        foreach (var row in rows.Read([.. prefix, .. Base64Url.DecodeFromChars(read.After)], CollectionKeys.EndOf(prefix)))
        {
            var key = row.Key.AsSpan(prefix.Length);
            if (page.Items.Count == read.Limit || bytes >= RepairRules.MaxPageBytes)
            {
                page.Next = Base64Url.EncodeToString(key);
                break;
            }

            var json = holdsJson ? StateCodec.AsJson(row.Value) : null;
            page.Items.Add(new CollectionItem { Key = TextOf(key, info), Value = json ?? row.Value, IsJson = json is not null });
            bytes += key.Length + row.Value.Length;
        }

        return page;
    }

    static string TextOf(ReadOnlySpan<byte> key, CollectionInfo info) => (info.Shape.Split(' ') is ["dictionary", _, var type, ..] ? type : "") switch
    {
        "" => (KeyCodec.NumberOf(key) - info.Head).ToString(CultureInfo.InvariantCulture),
        "string" => OrderedText.Read(key),
        "integer" => Format<long>(key, null),
        "ulong" => Format<ulong>(key, null),
        "Guid" => Format<Guid>(key, null),
        "TimeSpan" => Format<TimeSpan>(key, null),
        "DateOnly" => Format<DateOnly>(key, "O"),
        "DateTimeOffset" => Format<DateTimeOffset>(key, "O"),
        _ => Convert.ToHexStringLower(key),
    };

    static string Format<T>(ReadOnlySpan<byte> key, string? format) where T : IFormattable =>
        KeyCodec<T>.Instance.Read(key).ToString(format, CultureInfo.InvariantCulture);
}
