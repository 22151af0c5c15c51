using System.Text.Json;

namespace ActorCluster.Serialization;

sealed class NullablePlan<T> : Plan<T?>
    where T : struct
{
    readonly Plan<T> _underlying;

    public NullablePlan(Plan<T> underlying)
    {
        _underlying = underlying;
        IsImmutable = underlying.IsImmutable;
        HasGetters = underlying.HasGetters;
        DropsFields = underlying.DropsFields;
    }

    protected override IEnumerable<Plan> Children => [_underlying];

    protected override bool SameValue(T? value, T? plain, WalkFindings walk) =>
        _underlying.Same(value.GetValueOrDefault(), plain.GetValueOrDefault(), walk);

    protected override T? CopyValue(T? plain, WrittenJsonCopier? earlier) => _underlying.Copy(plain.GetValueOrDefault(), earlier);

    protected override bool TryWriteValue(GraphWriter writer, T? value) => _underlying.TryWrite(writer, value.GetValueOrDefault());

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        var isRead = _underlying.TryRead(ref json, out var read);
        value = read;
        return isRead;
    }
}
