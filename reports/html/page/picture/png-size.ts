/** Size limits for PNG export, imposed by browsers' canvases. */

const sideMax = 16_000
const areaMax = 60_000_000
/** The largest factor by which an exported image is scaled up. */
const scaleMax = 2

/** The maximum height of an exported image's title. */
export const titleHeightMax = 74

interface Size {
  readonly width: number
  readonly height: number
}

/** Returns the scale factor for a PNG, at least 1, or null if the picture is too large. */
export function pngScale({ width, height }: Size): number | null {
  const scale = Math.min(scaleMax, sideMax / width, sideMax / height, Math.sqrt(areaMax / (width * height)))
  return scale < 1 ? null : scale
}

/** Returns the maximum height of a picture of this width, excluding its title. */
export function pngHeight(width: number): number {
  return Math.floor(Math.min(sideMax, areaMax / width)) - titleHeightMax
}

/** Returns the largest exportable size within a picture, giving up width before height. */
export function pngPart({ width, height }: Size): Size {
  const high = Math.min(height, sideMax - titleHeightMax)
  const wide = Math.floor(Math.min(width, sideMax, areaMax / (high + titleHeightMax)))
  return { width: wide, height: high }
}
