/** Queries on TypeDoc's model: the comment, the members and the referenced types of a declaration. */
import {
  type Comment,
  DeclarationReflection,
  makeRecursiveVisitor,
  ReferenceReflection,
  ReflectionKind,
  type SignatureReflection,
  type SomeType,
} from 'typedoc'

/** Returns the declaration that an export stands for. */
export function targetOf(declaration: DeclarationReflection): DeclarationReflection {
  return declaration instanceof ReferenceReflection ? (declaration.getTargetReflectionDeep() as DeclarationReflection) : declaration
}

/** Returns the comment of a declaration, or else that of its first signature or getter that has one. */
export function commentOf(declaration: DeclarationReflection): Comment | undefined {
  const inner = declaration.type?.type === 'reflection' ? declaration.type.declaration.getAllSignatures() : []
  return [declaration, ...declaration.getAllSignatures(), ...inner].find(({ comment }) => comment?.hasVisibleComponent())?.comment
}

/** Returns the public members. Users only pass on a value of an `@opaque` type, so it has none. */
export function membersOf({ children = [], comment }: DeclarationReflection): DeclarationReflection[] {
  return comment?.hasModifier('@opaque') ? [] : children.filter(({ flags }) => !flags.isPrivate && !flags.isProtected)
}

/** Returns the members that a declaration adds to its base types. */
export function ownMembersOf(declaration: DeclarationReflection): DeclarationReflection[] {
  return membersOf(declaration).filter(({ inheritedFrom }) => !inheritedFrom)
}

/** Returns the members of the object literals in a type, such as `a` and `b` in `{ a: 1 } & Partial<{ b: 2 }>`. */
export function literalMembersOf(type: SomeType | undefined): DeclarationReflection[] {
  switch (type?.type) {
    case 'reflection':
      return type.declaration.children ?? []
    case 'union':
    case 'intersection':
      return type.types.flatMap(literalMembersOf)
    case 'array':
      return literalMembersOf(type.elementType)
    case 'typeOperator':
      return literalMembersOf(type.target)
    case 'reference':
      return type.typeArguments?.flatMap(literalMembersOf) ?? []
    default:
      return []
  }
}

/** Returns the declarations of this package that the types name, except for helpers of type inference. */
export function listReferences(types: readonly (SomeType | undefined)[]): DeclarationReflection[] {
  const found = new Set<DeclarationReflection>()
  const visitor = makeRecursiveVisitor({
    reference({ reflection }) {
      if (!(reflection instanceof DeclarationReflection) || !reflection.parent?.kindOf(ReflectionKind.Module)) return
      if (!isInferenceHelper(targetOf(reflection))) found.add(targetOf(reflection))
    },
    reflection({ declaration }) {
      for (const type of listTypes(declaration)) type?.visit(visitor)
    },
  })
  for (const type of types) type?.visit(visitor)
  return [...found]
}

/**
 * Returns whether a declaration is not exported and only serves type inference: an alias without a comment that computes a type, or an
 * interface whose members are all phantom fields, which begin with `~`.
 */
function isInferenceHelper(declaration: DeclarationReflection): boolean {
  // TypeDoc's plugin collects the declarations that are not exported in a nested module.
  if (!declaration.parent?.parent?.kindOf(ReflectionKind.Module)) return false
  const members = membersOf(declaration)
  if (members.length > 0) return members.every(({ name }) => name.startsWith('~'))
  return commentOf(declaration) === undefined && isComputed(declaration.type)
}

function isComputed(type: SomeType | undefined): boolean {
  if (type?.type === 'intersection') return type.types.some(isComputed)
  return type?.type === 'conditional' || (type?.type === 'indexedAccess' && type.objectType.type === 'mapped')
}

/** Returns the types that a declaration and its members use. */
export function listTypes(declaration: DeclarationReflection): (SomeType | undefined)[] {
  return [
    declaration.type,
    ...(declaration.extendedTypes ?? []),
    ...(declaration.typeParameters ?? []).map(({ type }) => type),
    ...declaration.getAllSignatures().flatMap((signature) => [...parametersOf(signature).map(({ type }) => type), signature.type]),
    ...ownMembersOf(declaration).flatMap(listTypes),
  ]
}

/** Returns the parameters that a caller passes, which excludes `this`. */
export function parametersOf(signature: SignatureReflection): NonNullable<SignatureReflection['parameters']> {
  return (signature.parameters ?? []).filter(({ name }) => name !== 'this')
}
