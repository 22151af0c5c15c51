namespace ActorCluster.Serialization;

/// <summary>Lists the objects of one plain value after another, in the order in which their plan writes them.</summary>
/// <param name="read">The unknown properties, for which a value with a derived class that they concern is not plain, or null.</param>
sealed class ObjectLister(UnknownProperties? read = null) : IDisposable
{
    readonly WalkFindings _walk = new() { Unknown = read };
    RawProperties?[]? _unknown;
    int _next;

    /// <summary>Returns the objects and collections of a value, which are valid until the next call. It has none unless it is plain.</summary>
    /// <param name="plan">Its plan.</param>
    /// <param name="value">The value.</param>
    /// <param name="unknown">The unknown properties of each of them, for <see cref="UnknownOf"/>.</param>
    public ReadOnlySpan<object> List(Plan plan, object value, RawProperties?[]? unknown = null)
    {
        _unknown = unknown;
        _next = 0;
        _walk.Truncate(0);
        return plan.SameObject(value, value, _walk) ? _walk.Objects : [];
    }

    /// <summary>Returns the unknown properties of the next object that the plan writes, or null.</summary>
    public RawProperties? UnknownOf(object value)
    {
        var objects = _walk.Objects;
        for (var i = _next; i < objects.Length; i++)
        {
            if (objects[i] != value) continue;
            _next = i + 1;
            return _unknown![i];
        }

        return null;
    }

    public void Dispose() => _walk.Complete(keepsObjects: false);
}
