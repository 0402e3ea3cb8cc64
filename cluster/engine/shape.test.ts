import { expect, it } from 'vitest'
import { findShape } from './shape.ts'

it.each([
  ['numbers', 'GET /orders/17', 'GET /orders/4'],
  ['UUIDs', 'DEL lock:0f8fad5b-d9cb-469f-a165-70867728950e', 'DEL lock:7c9e6679-7425-40de-944b-e07fc1f90ae7'],
  ['dates', "where due < '2024-01-01T00:00:01.500Z'", "where due < '2024-02-11T10:00:00.000Z'"],
  ['the length of a list', 'where id in ($1, $2, $3)', 'where id in ($1)'],
])('gives one shape to texts that differ in %s', (_, one, other) => expect(findShape(one)).toBe(findShape(other)))

it.each([
  ['update step1 set done = true', 'update step2 set done = true'],
  ["update job set state = 'paid'", "update job set state = 'failed'"],
  ['select from subscription_payments', 'select from subscription_invoices'],
])('tells %s from %s', (one, other) => expect(findShape(one)).not.toBe(findShape(other)))
