using System.Numerics;
using ActorCluster.Protocol.Tables;
using ActorCluster.Serialization;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Typed;

/// <summary>Chooses the orders in which strings compare like the .NET values that they were written for.</summary>
static class TypeOrders
{
    /// <summary>The types that are written as JSON numbers, except for the infinities and for members that ask for strings.</summary>
    public static bool IsNumber(Type type) => (type.IsPrimitive && type != typeof(bool) && type != typeof(char))
        || type == typeof(decimal) || type == typeof(Half) || type == typeof(Int128) || type == typeof(UInt128);

    /// <summary>Returns the order of a type, or null if its texts already sort like its values, as those of dates and GUIDs do.</summary>
    public static ValueOrder? Of(Codec? codec) => TypeOf(codec) switch
    {
        null => null,
        var type when type == typeof(DateTime) => ValueOrder.DateTime,
        var type when type == typeof(DateTimeOffset) => ValueOrder.Instant,
        var type when type == typeof(TimeSpan) => ValueOrder.Duration,
        var type when type == typeof(Version) => ValueOrder.Version,
        var type when type == typeof(BigInteger) || IsNumber(type) => ValueOrder.Number,
        _ => null,
    };

    public static Type? TypeOf(Codec? codec) => codec is null ? null : Nullable.GetUnderlyingType(codec.Type) ?? codec.Type;

    /// <summary>Returns whether values are enum members that are stored by name, and so have lost their order.</summary>
    public static bool IsNamedEnum(Codec? codec) => codec?.Underlying is ScalarCodec { IsBuiltIn: true, Type.IsEnum: true, IsNumericEnum: false };

    /// <summary>Returns why a text can never equal a member's values although it names one, or null.</summary>
    public static string? CheckSpelling(Codec? member, AttributeValue value) =>
        member?.Underlying is ScalarCodec<Guid> { IsBuiltIn: true } && value.HasS && Guid.TryParse(value.S, out var id) && value.S != $"{id}"
            ? $"'{value.S}' is another spelling of the Guid {id}; pass a Guid instead of a string"
            : null;

    /// <summary>Gives each string key of a table and its indexes the order of its member. Other sort keys become ordinal.</summary>
    /// <param name="table">The definition, which is modified in place.</param>
    /// <param name="memberOf">Returns the codec of an attribute, or null if its type is not known.</param>
    public static void SetOrders(TableDefinition table, Func<string, Codec?> memberOf)
    {
        foreach (var key in TableKeys.KeysOf(table))
        {
            foreach (var part in key.Partition.Concat(key.Sort).Where(part => part.Type == KeyType.String))
                part.Order = Of(memberOf(part.Name)) ?? part.Order;
            foreach (var part in key.Sort.Where(part => part is { Type: KeyType.String, Order: ValueOrder.Bytes })) part.Order = ValueOrder.Ordinal;
        }
    }
}
