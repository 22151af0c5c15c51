using System.Collections.Concurrent;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>The state of one grain, as an application's own class that is stored as JSON.</summary>
sealed class JsonState<TState>(ReplicatedGrain grain) : StateModel
    where TState : class, new()
{
    static readonly ConcurrentDictionary<Type, RootCodec> Codecs = new();

    /// <summary>
    /// The copy that verified the last write, which no application code has seen. The reference is weak, so that an idle grain holds no more than
    /// its bytes. <see cref="LiveState"/> keeps the copy of a large state alive while the grain is in use.
    /// </summary>
    WeakReference<Copy>? _spare;

    /// <summary>The array of the last bytes that were written, if they equal their normalized form.</summary>
    byte[]? _normalized;

    public override Type ValueType => typeof(TState);

    public override bool IsJson => true;

    RootCodec Codec => field ??= Codecs.GetOrAdd(grain.GetType(), static type => new RootCodec(type));

    public override WorkingCopy Read(ByteString bytes)
    {
        if (SpareOf(bytes) is { } spare && spare.TryClaim()) return spare;
        var read = Codec.Decode(bytes);
        var normalized = _normalized;
        return new Copy(this, read.Value, bytes) { Unknown = read.Unknown, Normalized = bytes.Span == normalized ? normalized : null };
    }

    public override object Show(ByteString bytes) => SpareOf(bytes)?.Value ?? base.Show(bytes);

    public override ByteString Store(object value, ByteString? replaced = null) => Codec.Write(new Decoded((TState)value, null));

    /// <summary>A grain that has only collections or reminders has no state. A migration may give it one, but need not expect that case.</summary>
    public override ByteString Migrate(ByteString bytes, Func<ByteString, ByteString> convert)
    {
        try
        {
            return convert(bytes);
        }
        catch (Exception) when (bytes.IsEmpty)
        {
            return bytes;
        }
    }

    public override bool Open(ByteString bytes) => Codec.HasGeneratedMembers(bytes);

    Copy? SpareOf(ByteString bytes) => _spare is not null && _spare.TryGetTarget(out var spare) && spare.IsUnusedCopyOf(bytes) ? spare : null;

    void SetSpare(Copy spare)
    {
        if (_spare is null) _spare = new(spare);
        else _spare.SetTarget(spare);
        grain.KeepLive(spare.Bytes)?.Spare = spare;
        if (spare.Bytes.Span == spare.Normalized) _normalized = spare.Normalized;
    }

    sealed class RootCodec(Type grain) : JsonCodec(typeof(TState), grain)
    {
        readonly string _grainName = grain.Name;

        public override Decoded Decode(ByteString bytes)
        {
            var read = bytes.IsEmpty ? new Decoded(new TState(), null) : base.Decode(bytes);
            return read.Value is null ? throw new InvalidDataException($"the stored state is null, not a {typeof(TState).Name}") : read;
        }

        public override Encoded Encode(Decoded value) => value.Value is null
            ? throw new InvalidOperationException($"{_grainName} set State to null. Call DeleteState instead.")
            : base.Encode(value);
    }

    sealed class Copy(JsonState<TState> model, object? value, ByteString bytes) : JsonCopy(model.Codec, value, bytes)
    {
        readonly int _generation = HotReload.Generation;
        bool _isClaimed;

        /// <summary>After a hot reload, a copy has the initializers of earlier code.</summary>
        public bool IsUnusedCopyOf(ByteString other) => !_isClaimed && ReferenceEquals(Bytes, other) && _generation == HotReload.Generation;

        public bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

        protected override void OnVerified(Decoded readBack) =>
            model.SetSpare(new Copy(model, readBack.Value, Bytes) { Unknown = readBack.Unknown, Normalized = Normalized });
    }
}
