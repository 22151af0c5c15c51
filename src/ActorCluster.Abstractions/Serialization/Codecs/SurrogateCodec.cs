using System.Collections;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>The codec of a common type that System.Text.Json cannot read, which is stored as a value of another type.</summary>
sealed class SurrogateCodec(Type type, Func<Codec> surrogate, Func<object, object> toSurrogate, Func<object, object> fromSurrogate) : Codec(type)
{
    Codec Surrogate => field ??= surrogate();

    public static SurrogateCodec? TryCreate(CodecCatalog catalog, Type type)
    {
        if (type.IsArray && !type.IsSZArray)
        {
            var grid = typeof(Grid<>).MakeGenericType(type.GetElementType()!);
            return new(type, () => catalog.For(grid), array => Activator.CreateInstance(grid, array)!, stored => ((IGrid)stored).ToArray(type));
        }

        return Of<BigInteger, string>(n => n.ToString(CultureInfo.InvariantCulture), text => BigInteger.Parse(text, CultureInfo.InvariantCulture))
            ?? Of<StringBuilder, string>(builder => builder.ToString(), text => new(text))
            ?? Of<IPAddress, string>(address => address.ToString(), IPAddress.Parse)
            ?? Of<IPEndPoint, string>(endpoint => endpoint.ToString(), IPEndPoint.Parse)
            ?? Of<CultureInfo, string>(culture => culture.Name, CultureInfo.GetCultureInfo)
            ?? Of<TimeZoneInfo, string>(zone => zone.Id, TimeZoneInfo.FindSystemTimeZoneById)
            ?? Of<BitArray, bool[]>(bits => [.. bits.Cast<bool>()], bits => new(bits))
            ?? Of<ByteString, byte[]>(bytes => bytes.ToByteArray(), bytes => ByteString.CopyFrom(bytes));

        SurrogateCodec? Of<T, TStored>(Func<T, TStored> to, Func<TStored, T> from) where T : notnull where TStored : notnull =>
            type == typeof(T) ? new(type, () => catalog.For(typeof(TStored)), value => to((T)value), stored => from((TStored)stored)) : null;
    }

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        // The surrogate is the same object in every pass, so that references to the value are references to one surrogate.
        if (!writer.Findings.Snapshots.TryGetValue(value, out var stored)) writer.Findings.Snapshots[value] = stored = [toSurrogate(value)];
        if (value is not ValueType) writer.Findings.Add(value);
        Surrogate.Write(writer, stored[0]!, null, origin);
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        if (Surrogate is ObjectCodec || json.ValueKind == (Type == typeof(BitArray) ? JsonValueKind.Array : JsonValueKind.String))
            return fromSurrogate(Surrogate.Read(reader, json, null)!);
        // Earlier releases wrote the public properties of these two types, which do not contain the value, and read them as empty.
        return json.ValueKind == JsonValueKind.Object && (Type == typeof(BigInteger) || Type == typeof(StringBuilder))
            ? Activator.CreateInstance(Type)
            : throw new UntypedJsonException(Mismatch(json).Message);
    }

    public override bool Same(GraphComparer comparer, object original, object copy) =>
        Surrogate.Same(comparer, toSurrogate(original), toSurrogate(copy));

    interface IGrid
    {
        Array ToArray(Type type);
    }

    /// <summary>A multi-dimensional array, with its elements in row-major order.</summary>
    sealed class Grid<T>() : IGrid
    {
        public Grid(Array array) : this()
        {
            var dimensions = Enumerable.Range(0, array.Rank);
            if (dimensions.Any(d => array.GetLowerBound(d) != 0))
                throw new NotSupportedException("the array's indexes do not start at 0. Use a zero-based array.");
            (Lengths, Items) = ([.. dimensions.Select(array.GetLength)], [.. array.Cast<T>()]);
        }

        public int[] Lengths { get; init; } = [];

        public List<T> Items { get; init; } = [];

        public Array ToArray(Type type)
        {
            if (Lengths.Length != type.GetArrayRank() || Lengths.Aggregate(1L, (count, length) => checked(count * length)) != Items.Count)
                throw new JsonException("the lengths of the array do not match the number of its elements.");
            var array = Array.CreateInstanceFromArrayType(type, Lengths);
            var indexes = new int[Lengths.Length];
            foreach (var item in Items)
            {
                array.SetValue(item, indexes);
                for (var d = indexes.Length - 1; d >= 0 && ++indexes[d] == Lengths[d]; d--) indexes[d] = 0;
            }

            return array;
        }
    }
}
