using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The base class of a replicated grain whose state is your own record or class, stored as JSON. The derived class implements a grain interface:
/// <code>
/// public sealed class CartGrain : Grain&lt;CartState&gt;, ICart
/// {
///     public Task&lt;CartTotal&gt; Add(AddItem item) { … }
/// }
/// </code>
/// Each call runs as one turn. The method's changes to <see cref="State"/> are committed atomically with the reply before the reply is sent.
/// </summary>
/// <typeparam name="TState">
/// The type of the state, which can take at most <see cref="Protocol.Limits.MaxValueBytes"/> bytes as JSON. A new instance is the state of a grain
/// that has never changed.
/// </typeparam>
public abstract partial class Grain<TState> : ReplicatedGrain where TState : class, new()
{
    static readonly ConcurrentDictionary<Type, GraphSerializer> SerializersOfClasses = new();

    /// <summary>Bytes that are known to be exactly what this version of the class writes for their state.</summary>
    ByteString? _canonical;

    /// <summary>
    /// The copy that verified the last write, which the next turn uses instead of reading the state again. The reference is weak, so that an idle
    /// grain holds no more than its bytes. <see cref="LiveState"/> keeps the copy of a large state alive while the grain is in use.
    /// </summary>
    WeakReference<Copy>? _spare;

    /// <summary>
    /// Whether an initializer such as <c>Guid.NewGuid()</c> supplies a part of the stored state. Null: the state has not been read yet.
    /// </summary>
    bool? _hasVolatileDefaults;

    KeptReferences? _kept;

    /// <summary>
    /// Gets or sets the grain's state. Within a method, it is a copy that can be changed or replaced. Do not keep a reference to it or change it
    /// outside a method.
    /// </summary>
    protected TState State
    {
        get => ((Copy)CurrentState).Value;
        set
        {
            Turn.Current?.Work.StopSharing();
            ((Copy)CurrentState).Value = value;
        }
    }

    /// <summary>
    /// The activation commits values that initializers generate, so that no call, not even a read-only one, sees a value that is not stored.
    /// </summary>
    internal override Func<CancellationToken, Task>? ActivateHook => _hasVolatileDefaults == true ? LoadAndActivateAsync : base.ActivateHook;

    internal override Type JsonStateType => typeof(TState);

    GraphSerializer Serializer => SerializersOfClasses.GetOrAdd(GetType(), static type => GrainJsonAttribute.SerializerOf(type, Purpose.State));

    internal override object ReadState(ByteString bytes)
    {
        if (_spare is not null && _spare.TryGetTarget(out var spare) && spare.TryClaim(bytes)) return spare;
        var read = Read(bytes);
        _hasVolatileDefaults ??= HasVolatileDefaults(bytes, read);
        return new Copy(read, bytes, isSpare: false);
    }

    internal override ByteString WriteState(object state) => Verified((Copy)state, Encode((Copy)state));

    internal override (ByteString Bytes, IUnverifiedState? Unverified) WriteStateInBatch(object state)
    {
        var copy = (Copy)state;
        // Unknown properties are matched by what the object was read from, so each turn needs a new copy to preserve them.
        var encoded = Encode(copy, checksTransparency: copy.Unknown is null && KeepLive(copy.Applied) is not null);
        if (!encoded.Findings.IsTransparent) return (Verified(copy, encoded), null);
        var bytes = BytesOf(copy, encoded);
        return (bytes, new Unverified(this, copy, bytes));
    }

    internal override object Rebase(object copy, ByteString bytes) =>
        new Copy(new Decoded(((Copy)copy).Value, ((Copy)copy).Unknown), bytes, isSpare: false);

    internal override IEnumerable<object> PartsOf(object copy) => ((Copy)copy).Written!.Findings.Seen;

    internal override bool IsAsRead(object state)
    {
        var copy = (Copy)state;
        if (copy.Value is null) return false;
        copy.Written = Encode(copy);
        return copy.Applied.Span.SequenceEqual(copy.Written.Json);
    }

    internal override void CheckKeptReferences(object? state)
    {
        try
        {
            if (state is not null || _kept is not null) KeptReferences.Check(ref _kept, this, Serializer, ((Copy?)state)?.Written);
        }
        finally
        {
            // A later turn could change the shared copy through the field.
            if (_kept is not null) Live?.StopSharing();
        }
    }

    internal override bool LooksTheSame(ByteString before, ByteString after)
    {
        var options = GrainJsonAttribute.OptionsOf(GetType());
        try
        {
            return PublicJson(before).SequenceEqual(PublicJson(after));
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return false; // JsonSerializer cannot write this state, so there is nothing to compare.
        }

        ReadOnlySpan<byte> PublicJson(ByteString bytes) => JsonSerializer.SerializeToUtf8Bytes((TState)Read(bytes).Value!, options);
    }

    /// <summary>The copy that was read back has only what is stored. A state that a batch has not read back has nothing else either.</summary>
    internal override object SavedValueOf(object copy) => ((Copy)copy).ReadBack ?? ((Copy)copy).Value;

    internal override object ShowState(ByteString bytes) => Read(bytes).Value!;

    internal override ByteString StoreState(object state) => UnsafeByteOperations.UnsafeWrap(Serializer.Write(typeof(TState), (TState)state));

    Task LoadAndActivateAsync(CancellationToken ct)
    {
        _ = State;
        return OnActivateAsync(ct);
    }

    ByteString Verified(Copy copy, Encoded encoded)
    {
        var verified = Serializer.Verify(encoded, encoded.Json, () => Read(copy.Applied).Value);
        var bytes = BytesOf(copy, encoded);
        copy.ReadBack = SetSpare(verified, bytes).Value;
        return bytes;
    }

    ByteString BytesOf(Copy copy, Encoded encoded)
    {
        (copy.Written, copy.ReadBack) = (encoded, null);
        return IsUnchanged(copy.Applied, encoded) ? copy.Applied : _canonical = UnsafeByteOperations.UnsafeWrap(encoded.Json);
    }

    Copy SetSpare(Decoded state, ByteString bytes)
    {
        var spare = new Copy(state, bytes, isSpare: true);
        if (_spare is null) _spare = new(spare);
        else _spare.SetTarget(spare);
        KeepLive(bytes)?.Spare = spare;
        return spare;
    }

    /// <summary>
    /// Bytes can differ without a change: the grain is new, another version wrote them, or a hash table enumerates in another order.
    /// </summary>
    bool IsUnchanged(ByteString applied, Encoded encoded) => applied.Span.SequenceEqual(encoded.Json)
        || ((!ReferenceEquals(applied, _canonical) || encoded.Findings.HasUnstableOrder) && TryEncode(Read(applied)).AsSpan().SequenceEqual(
            encoded.Json));

    bool HasVolatileDefaults(ByteString bytes, Decoded read)
    {
        if (TryEncode(read) is not { } json) return false;
        if (!bytes.Span.SequenceEqual(json)) return !json.AsSpan().SequenceEqual(TryEncode(Read(bytes)));
        _canonical = bytes;
        return false;
    }

    Encoded Encode(Copy copy, bool checksTransparency = false) => Serializer.Encode(
        typeof(TState),
        copy.Value ?? throw new InvalidOperationException($"{GetType().Name} set State to null. Call DeleteState instead."),
        copy.Unknown,
        checksTransparency: checksTransparency);

    Encoded Encode(Decoded state) => Serializer.Encode(typeof(TState), state.Value, state.Unknown);

    byte[]? TryEncode(Decoded state)
    {
        try
        {
            return Encode(state).Json;
        }
        catch (NotSupportedException)
        {
            return null; // A turn that leaves the state like this fails with the same exception. One that repairs it must succeed.
        }
    }

    Decoded Read(ByteString bytes) => bytes.IsEmpty ? new(new TState(), null)
        : GrainFormat.Decode(Serializer, typeof(TState), bytes) is { Value: not null } read ? read
        : throw new InvalidDataException($"the stored state is null, not a {typeof(TState).Name}");

    sealed class Unverified(Grain<TState> grain, Copy copy, ByteString bytes) : IUnverifiedState
    {
        public object HandOn() => grain.SetSpare(new Decoded(copy.Value, null), bytes);

        public bool TryVerify(bool isIntact)
        {
            var written = copy.Written!;
            try
            {
                var read = isIntact ? grain.Serializer.Verify(written, written.Json) : grain.Serializer.Decode(typeof(TState), written.Json);
                grain.SetSpare(read, bytes);
                return isIntact || grain.Encode(read).Json.AsSpan().SequenceEqual(written.Json);
            }
            catch (Exception e) when (e is NotSupportedException or JsonException)
            {
                return false; // The next activation verifies every turn, so the turn that is at fault fails there with this exception.
            }
        }
    }

    /// <summary>A turn's copy of the state, with what it was read from.</summary>
    sealed class Copy(Decoded read, ByteString applied, bool isSpare)
    {
        readonly int _generation = HotReload.Generation;
        int _isUnclaimed = isSpare ? 1 : 0;

        public TState Value { get; set; } = (TState)read.Value!;

        public UnknownProperties? Unknown { get; } = read.Unknown;

        public ByteString Applied => applied;

        /// <summary>Gets or sets the result of the latest write of this copy.</summary>
        public Encoded? Written { get; set; }

        /// <summary>Gets or sets the state that verified the latest write, or null if that write is unverified.</summary>
        public TState? ReadBack { get; set; }

        /// <summary>Gives the copy to one turn, if it is a copy of the specified bytes and its initializers are those of the current code.</summary>
        public bool TryClaim(ByteString bytes) =>
            ReferenceEquals(bytes, applied) && _generation == HotReload.Generation && Interlocked.Exchange(ref _isUnclaimed, 0) == 1;
    }
}
