using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Tracing;

// Expressions and control flow.
abstract partial class CodeTracer
{
    /// <summary>The object of the enclosing initializer.</summary>
    TracedValue _initialized = TracedValue.None;

    /// <summary>The value before the enclosing <c>?.</c>.</summary>
    TracedValue _accessed = TracedValue.None;

    protected virtual TracedValue Evaluate(IOperation operation) => operation switch
    {
        ILocalReferenceOperation local => ReadVariable(local.Local),
        IParameterReferenceOperation parameter => ReadParameter(parameter.Parameter),
        IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ImplicitReceiver } => _initialized,
        IInstanceReferenceOperation => Frames.Peek().This,
        IConditionalAccessInstanceOperation => _accessed,
        IMemberReferenceOperation member => ReadMember(member),
        IArrayElementReferenceOperation element => ElementsOf(Trace(element.ArrayReference)),
        IConversionOperation { OperatorMethod: null } conversion => Trace(conversion.Operand),
        ITranslatedQueryOperation query => Trace(query.Operation),
        IAwaitOperation wait => Await(wait),
        ISpreadOperation spread => ElementsOf(Trace(spread.Operand)),
        IVariableDeclaratorOperation variable => Assign(variable, Trace(variable.GetVariableInitializer()?.Value)),
        ICoalesceAssignmentOperation lazy => Either(() => Trace(lazy.Target), () => Assign(lazy.Target, Trace(lazy.Value))),
        ICompoundAssignmentOperation compound => Assign(compound.Target, Trace(compound.Value)),
        IAssignmentOperation assignment => Assign(assignment.Target, Trace(assignment.Value), assignment.Value.Type),
        IIncrementOrDecrementOperation step => Assign(step.Target, TracedValue.None),
        IEventAssignmentOperation handler => Subscribe(handler),
        IInvocationOperation call => Call(call, call.TargetMethod, Trace(call.Instance), call.Arguments),
        IDelegateCreationOperation creation => CreateDelegate(creation.Target),
        IObjectCreationOperation creation => Initialize(Construct(creation), creation.Initializer?.Initializers),
        IAnonymousObjectCreationOperation creation => Initialize(Memory.New(), creation.Initializers),
        IMemberInitializerOperation member => Initialize(Trace(member.InitializedMember), member.Initializer.Initializers),
        IWithOperation clone => Initialize(CloneOf(Trace(clone.Operand)), clone.Initializer.Initializers),
        ITupleOperation tuple => CreateTuple(tuple),
        ICollectionExpressionOperation collection => Memory.NewCollection(TraceAll(collection.Elements)),
        IArrayCreationOperation array => Memory.NewCollection(TraceAll(array.Initializer?.ElementValues)),
        IConditionalAccessOperation access => Access(access),
        ICoalesceOperation coalesce => Either(() => Trace(coalesce.Value), () => Trace(coalesce.WhenNull)),
        IConditionalOperation conditional => Branch(conditional),
        IIsPatternOperation test => Match(test.Pattern, Trace(test.Value)),
        ISwitchOperation choice => Switch(Trace(choice.Value), choice.Cases),
        ISwitchExpressionOperation choice => Switch(Trace(choice.Value), choice.Arms),
        IForEachLoopOperation loop => Iterate(loop),
        ITryOperation attempt => Try(attempt),
        IReturnOperation exit => Return(exit),
        IThrowOperation => Leave(),
        ILocalFunctionOperation or INameOfOperation or ILiteralOperation or IDefaultValueOperation => TracedValue.None,
        _ => TraceChildren(operation),
    };

    protected TracedValue TraceAll(IEnumerable<IOperation>? operations) => TracedValue.AnyOf(operations?.Select(Trace) ?? []);

    TracedValue TraceChildren(IOperation operation)
    {
        TraceAll(operation.ChildOperations);
        return TracedValue.None;
    }

    TracedValue ElementsOf(TracedValue collection) => Memory.Read(collection, TracedMemory.Element);

    protected virtual TracedValue CloneOf(TracedValue originals) => TracedValue.Of(new(Memory.Turn) { Originals = originals });

    TracedValue Initialize(TracedValue created, IEnumerable<IOperation>? initializers)
    {
        var outer = _initialized;
        _initialized = created;
        TraceAll(initializers);
        _initialized = outer;
        return created;
    }

    TracedValue CreateTuple(ITupleOperation tuple)
    {
        var created = Memory.New();
        for (var i = 0; i < tuple.Elements.Length; i++) Memory.Write(created, TupleItem(i), Trace(tuple.Elements[i]));
        return created;
    }

    static string TupleItem(int index) => $"Item{index + 1}";

    TracedValue Access(IConditionalAccessOperation access)
    {
        var outer = _accessed;
        _accessed = Trace(access.Operation);
        var value = Trace(access.WhenNotNull);
        _accessed = outer;
        return value;
    }

    TracedValue Either(params Func<TracedValue>[] alternatives)
    {
        var before = Memory.Path;
        var value = TracedValue.None;
        List<CodePath> paths = [];
        foreach (var alternative in alternatives)
        {
            Memory.Path = before;
            value = value.Or(alternative());
            paths.Add(Memory.Path);
        }

        if (paths.Count > 0) Memory.Join(before, paths);
        return value;
    }

    TracedValue Branch(IConditionalOperation conditional)
    {
        Trace(conditional.Condition);
        return Either(() => Trace(conditional.WhenTrue), () => Trace(conditional.WhenFalse));
    }

    TracedValue Switch(TracedValue input, IEnumerable<IOperation> cases)
    {
        var before = Memory.Path;
        var value = Either([.. cases.Select<IOperation, Func<TracedValue>>(section => () => TraceCase(section, input))]);
        // If every case has left, the code after the switch runs when none matches.
        if (Memory.Path.HasLeft) Memory.Path = before;
        return value;
    }

    TracedValue TraceCase(IOperation section, TracedValue input)
    {
        if (section is ISwitchExpressionArmOperation arm)
        {
            Match(arm.Pattern, input);
            Trace(arm.Guard);
            return Trace(arm.Value);
        }

        var statements = (ISwitchCaseOperation)section;
        foreach (var clause in statements.Clauses.OfType<IPatternCaseClauseOperation>()) Match(clause.Pattern, input);
        return TraceAll(statements.Body);
    }

    TracedValue Match(IPatternOperation pattern, TracedValue input)
    {
        var variable = (pattern as IDeclarationPatternOperation)?.DeclaredSymbol ?? (pattern as IRecursivePatternOperation)?.DeclaredSymbol;
        if (variable is not null) Memory.Write(variable, input);
        if (pattern is INegatedPatternOperation or IBinaryPatternOperation)
            foreach (var operand in pattern.ChildOperations.OfType<IPatternOperation>()) Match(operand, input);
        foreach (var property in pattern.ChildOperations.OfType<IPropertySubpatternOperation>())
            if (property.Member is IMemberReferenceOperation member) Match(property.Pattern, ReadMember(member, input));
        return TracedValue.None;
    }

    TracedValue Iterate(IForEachLoopOperation loop)
    {
        var collection = Trace(loop.Collection);
        NoteRead(collection, TracedMemory.Element, loop.Collection);
        Assign(loop.LoopControlVariable, ElementsOf(collection));
        var before = Memory.Path;
        Trace(loop.Body);
        // The code after a body that always leaves runs for an empty collection.
        if (Memory.Path.HasLeft) Memory.Path = before;
        return TracedValue.None;
    }

    TracedValue Try(ITryOperation attempt)
    {
        var frame = Frames.Peek();
        var firstExit = frame.Exits.Count;
        var before = Memory.Path;
        Trace(attempt.Body);

        // A handler is assumed to see the writes of the whole body.
        var afterBody = Memory.Path;
        List<CodePath> paths = [afterBody];
        foreach (var handler in attempt.Catches) paths.Add(TraceFrom(afterBody with { HasLeft = before.HasLeft }, handler.Handler));
        Memory.Join(before, paths);
        if (attempt.Finally is null) return TracedValue.None;

        var afterHandlers = Memory.Path;
        for (var i = firstExit; i < frame.Exits.Count; i++) frame.Exits[i] = TraceFrom(frame.Exits[i], attempt.Finally);
        TraceFrom(afterHandlers, attempt.Finally);
        return TracedValue.None;
    }

    CodePath TraceFrom(CodePath start, IOperation code)
    {
        Memory.Path = start;
        Trace(code);
        return Memory.Path;
    }

    TracedValue Return(IReturnOperation exit)
    {
        var frame = Frames.Peek();
        frame.Result = frame.Result.Or(Trace(exit.ReturnedValue));
        frame.IsIterator |= exit.Kind != OperationKind.Return;
        if (exit.Kind == OperationKind.YieldReturn) return TracedValue.None;
        frame.Exits.Add(Memory.Path);
        return Leave();
    }

    TracedValue Leave()
    {
        Memory.Path = Memory.Path with { HasLeft = true };
        return TracedValue.None;
    }
}
