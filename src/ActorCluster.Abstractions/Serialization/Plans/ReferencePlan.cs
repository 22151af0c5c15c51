using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of a grain interface. A copy is a new reference, because the original may be a grain or belong to another caller.</summary>
sealed class ReferencePlan<T>(ReferenceCodec codec, Plan<string> strings) : Plan<T>
    where T : class
{
    public override bool ListsItsObjects => false;

    protected override bool SameValue(T value, T plain, WalkFindings walk) =>
        value is IAddressable { Kind.Length: > 0, Identity.Length: > 0 } one && plain is IAddressable other
        && !one.Kind.Contains('/', StringComparison.Ordinal) && one.Kind == other.Kind && one.Identity == other.Identity;

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        var address = IAddressable.Of(plain);
        return (T)codec.Create(address.Kind, address.Identity);
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        var address = IAddressable.Of(value);
        return strings.TryWrite(writer, $"{address.Kind}/{address.Identity}");
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        value = strings.TryRead(ref json, out var text) ? (T?)codec.TryParse(text!) : null;
        return value is not null;
    }
}
